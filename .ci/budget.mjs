// Compares the searches and stacks that each test file has started with a budget. Its key `steps` maps a step and a test file to these
// counts. A step that it lacks has no limit; in any other step, a file that it lacks may start nothing. Its key `exempt` lists the files
// that repeat their starts as often as timing requires.
import { existsSync } from 'node:fs';

const none = { searches: 0, stacks: 0 };
const kinds = Object.keys(none);

/** Returns how a file has exceeded the budget of its step, or null if it has not. */
export function excessOf({ exempt, steps }, step, { file, starts = none }) {
  if (steps[step] === undefined || exempt.includes(file)) return null;
  const allowed = steps[step][file] ?? none;
  const excess = kinds.filter((kind) => starts[kind] > allowed[kind]);
  return excess.map((kind) => `${kind}: ${starts[kind]}, budget: ${allowed[kind]}`).join('; ') || null;
}

/** Returns the text of the budget with the counts of this run. The entry of a file that has not run, or has failed, is not lowered. */
export function updatedBudget({ exempt, steps }, ranSteps) {
  const updated = { ...steps };
  for (const { name, files } of ranSteps)
    for (const { file, starts, results } of files) {
      if (starts === undefined || exempt.includes(file)) continue;
      const least = (results.some(({ state }) => state === 'failed') && steps[name]?.[file]) || none;
      const counts = kinds.map((kind) => [kind, Math.max(starts[kind], least[kind])]);
      updated[name] = { ...updated[name], [file]: Object.fromEntries(counts) };
    }
  const stepsText = objectText(Object.entries(updated), '  ', stepText);
  return `{\n  "exempt": ${listText(exempt)},\n  "steps": ${stepsText}\n}\n`;
}

function stepText(files) {
  const used = Object.entries(files).filter(
    ([file, { searches, stacks }]) => searches + stacks > 0 && existsSync(file),
  );
  return objectText(used, '    ', ({ searches, stacks }) => `{ "searches": ${searches}, "stacks": ${stacks} }`);
}

function listText(files) {
  return `[${files.map((file) => JSON.stringify(file)).join(', ')}]`;
}

/** Has one entry per line, so that a diff names the file. */
function objectText(entries, indent, valueText) {
  const lines = entries.map(([key, value]) => `${indent}  ${JSON.stringify(key)}: ${valueText(value)}`).sort();
  return lines.length === 0 ? '{}' : `{\n${lines.join(',\n')}\n${indent}}`;
}
