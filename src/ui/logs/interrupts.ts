/** Keys such as Ctrl-C are meant for the program that has the terminal, although its whole process group gets the signal. */
const signals = ['SIGINT', 'SIGQUIT'] as const;

/** Runs `run`, and ignores interrupts in this process until it is done. The promise that `run` gets resolves at the first one. */
export async function deafToInterrupts<T>(run: (interrupted: Promise<void>) => Promise<T>): Promise<T> {
  let ignore = () => {};
  const interrupted = new Promise<void>((resolve) => {
    ignore = resolve;
  });
  const heard = signals.map((signal) => ({ signal, listeners: process.listeners(signal) }));
  for (const { signal } of heard) {
    process.removeAllListeners(signal);
    process.on(signal, ignore);
  }
  try {
    return await run(interrupted);
  } finally {
    for (const { signal, listeners } of heard) {
      for (const listener of listeners) process.on(signal, listener);
      process.removeListener(signal, ignore);
    }
  }
}
