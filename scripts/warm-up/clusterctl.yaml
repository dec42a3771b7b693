defaults: { cwd: ., ready: port }
clusters:
  kv: { members: [store], http: /role, path: role, term: term, leader: leader }
