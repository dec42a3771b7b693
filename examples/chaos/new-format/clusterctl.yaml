processes:
  kv: { cwd: ., ready: port, env: { VERSION: "1" } }
