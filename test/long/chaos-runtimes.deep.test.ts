/** Scenarios see what real programs report: through the Antithesis SDKs, and in buffered output. Needs Go, pip, Ruby, cc and stdbuf. */
import { execa } from 'execa';
import { expect, it } from 'vitest';
import { scenarioFolder } from '../support/chaos/scenario-folder.ts';

const untilDone = '{ run: until rm done; do sleep 0.1; done }';

/** Each bank breaks two assertions if it finds the file `bug`, which it removes. */
const banks = [
  {
    file: 'bank.py',
    build: 'python3 -m pip install --quiet --target . antithesis==0.4.0',
    command: 'python3 bank.py',
    source: `import os, time
from antithesis.assertions import always, reachable, sometimes, unreachable
bug = os.system("rm bug 2>/dev/null") == 0
reachable("opens", {})
always(not bug, "adds up", {"balance": -5})
if bug: unreachable("overdrawn", {})
sometimes(False, "retries", {})
open("done", "w")
time.sleep(1000)`,
  },
  {
    file: 'bank.go',
    build: 'go mod init bank && go get github.com/antithesishq/antithesis-sdk-go@v0.9.0 && go build',
    command: './bank',
    source: `package main
import ("os"; "time"; "github.com/antithesishq/antithesis-sdk-go/assert")
func main() { bug := os.Remove("bug") == nil
  assert.Reachable("opens", nil)
  assert.Always(!bug, "adds up", map[string]any{"balance": -5})
  if bug { assert.Unreachable("overdrawn", nil) }
  assert.Sometimes(false, "retries", nil)
  os.Create("done")
  time.Sleep(time.Hour)
}`,
  },
];

it.for(banks)('the assertions of $file are checks, across a kill', async ({ file, build, command, source }, test) => {
  const steps = `settle: 0s\nsteps: [${untilDone}, { fault: kill bank, for: 100ms }, ${untilDone}]`;
  const { cwd, run } = scenarioFolder(test, { Procfile: `bank: ${command}`, [file]: source, bug: '' }, steps);
  await execa('sh', ['-c', build], { cwd });
  const broken = await run();
  expect(broken).toMatch(/failed +assertion overdrawn: bank reached what should be unreachable at \S*bank\.\w+:6\n/);
  expect(broken).toMatch(
    /Cause: assertion adds up: bank found it false at \S*bank\.\w+:5: {"balance":-5}\n.*\nexit 1$/,
  );
  expect(await run()).toMatch(/passed +assertions: 2 held; 1 not reached: "retries" at \S*bank\.\w+:7\n.*\nexit 0$/);
});

it.for([
  `ruby -e 'puts "FATAL"; File.write("done", ""); sleep'`,
  'cc app.c && exec ./a.out',
  'cc -fsanitize=address app.c && exec ./a.out',
])('a kill does not take a forbidden line with it: %s', async (command, test) => {
  const source = '#include <stdio.h>\n#include <unistd.h>\nint main() { puts("FATAL"); fopen("done", "w"); pause(); }';
  const scenario = `probes: { calm: { never: ^FATAL$ } }\nsettle: 0s\nsteps: [${untilDone}, { wait: 1s }, { fault: kill app }]`;
  const { run } = scenarioFolder(test, { Procfile: `app: ${command}`, 'app.c': source }, scenario);
  expect(await run()).toMatch(/Cause: probe calm: app printed at .*: FATAL\n +before the first fault\nexit 1$/);
});
