// Compares the searches and stacks that each test file has started with a budget, which maps a step and a test file to these counts.
// A step that the budget lacks has no limit. In any other step, a file that the budget lacks may start nothing.
// The entry "varies" exempts a file that repeats its starts as often as timing requires.
import { existsSync } from 'node:fs';

const varies = 'varies';
const none = { searches: 0, stacks: 0 };

/** Returns how a file has exceeded the budget of its step, or null if it has not. */
export function excessOf(stepBudget, { file, starts = none }) {
  if (stepBudget === undefined || stepBudget[file] === varies) return null;
  const allowed = stepBudget[file] ?? none;
  const excess = Object.keys(none).filter((kind) => starts[kind] > allowed[kind]);
  return excess.map((kind) => `${kind}: ${starts[kind]}, budget: ${allowed[kind]}`).join('; ') || null;
}

/** Returns the text of the budget with the counts of this run. A file that has not run, or has failed, loses nothing. */
export function updatedBudget(budget, steps) {
  const updated = { ...budget };
  for (const { name, files } of steps)
    for (const { file, starts, results } of files.filter((one) => one.starts !== undefined)) {
      if (budget[name]?.[file] === varies) continue;
      const hasFailed = results.some(({ state }) => state === 'failed');
      const least = (hasFailed && updated[name]?.[file]) || none;
      const counts = Object.keys(none).map((kind) => [kind, Math.max(starts[kind], least[kind])]);
      updated[name] = { ...updated[name], [file]: Object.fromEntries(counts) };
    }
  return `${objectText(Object.entries(updated), '', stepText)}\n`;
}

function stepText(stepBudget) {
  const entries = Object.entries(stepBudget).filter(
    ([file, entry]) => existsSync(file) && (entry === varies || entry.searches + entry.stacks > 0),
  );
  return objectText(entries, '  ', (entry) => JSON.stringify(entry, null, 1).replace(/\n ?/g, ' '));
}

/** Formats as Biome does, with one entry per line, so that a diff names the file. */
function objectText(entries, indent, valueText) {
  const lines = entries.map(([key, value]) => `${indent}  ${JSON.stringify(key)}: ${valueText(value)}`).sort();
  return lines.length === 0 ? '{}' : `{\n${lines.join(',\n')}\n${indent}}`;
}
