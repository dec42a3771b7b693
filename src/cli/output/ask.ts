/** Asks a question on the terminal. */

/** Asks until the input is a prefix of an answer. The first answer is the default. Resolves to null on Ctrl-D, or if `signal` aborts. */
export async function ask<Answer extends string>(
  question: string,
  answers: readonly Answer[],
  signal?: AbortSignal,
): Promise<Answer | null> {
  const { createInterface } = await import('node:readline');
  const lines = createInterface({ input: process.stdin, terminal: false, signal });
  try {
    process.stdout.write(question);
    for await (const line of lines) {
      const answer = answers.find((candidate) => candidate.startsWith(line.trim().toLowerCase()));
      if (answer !== undefined) return answer;
      process.stdout.write(question);
    }
    process.stdout.write('\n');
    return null;
  } finally {
    lines.close();
  }
}
