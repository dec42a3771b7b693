// Finds the small changes that can be made to the functions of a source file, and puts some of them into it, each behind a switch
// (test/simulator/bug-switches.ts). Code outside of functions is left alone, because it has run before a switch can be set.
import { parseAst } from 'vitest/node';

const flipped = { '<': '>=', '<=': '>', '>': '<=', '>=': '<', '===': '!==', '!==': '===' };
const offByOne = { '<': '<=', '<=': '<', '>': '>=', '>=': '>' };

/**
 * Returns all possible changes. Each has a `kind`, the offset at which it shows, `what` it does in words, and `splices`, which returns for
 * the number of its switch how the text changes.
 */
export function changesIn(text) {
  return [...nodesInFunctions(parseAst(text, { lang: 'ts' }))].flatMap((node) => changesOf(node, text));
}

/** Returns the text with these changes. Each needs the `number` of its switch. */
export function withChanges(text, changes) {
  const splices = changes.flatMap(({ splices, number }) => splices(number).map((splice) => ({ ...splice, number })));
  // At one offset, the inner change ends before the outer one, and the outer one begins before the inner one.
  splices.sort((a, b) => a.at - b.at || a.order - b.order || Math.sign(a.order) * (a.number - b.number));
  let changed = '';
  let done = 0;
  for (const { at, removed = 0, added } of splices) {
    changed += text.slice(done, at) + added;
    done = at + removed;
  }
  return changed + text.slice(done);
}

function* nodesInFunctions(node, isInFunction = false) {
  if (isInFunction) yield node;
  const isInside = isInFunction || /^(?:Arrow)?Function/.test(node.type);
  for (const child of Object.values(node).flat())
    if (typeof child?.type === 'string') yield* nodesInFunctions(child, isInside);
}

function changesOf(node, text) {
  if (isDroppable(node)) {
    const what = `without ${excerpt(node, text)}`;
    const splices = (number) => around(node, `{ if (!randomBugs.isOn(${number})) `, ' }');
    return [{ kind: 'dropped statement', at: node.start, what, splices }];
  }
  if (node.type !== 'BinaryExpression') return [];
  const { left, right, operator } = node;
  const at = text.indexOf(operator, left.end);
  const instead = (other) => `${other} instead of ${operator} in ${excerpt(node, text)}`;
  const changes = [];
  if (operator in flipped) {
    const splices = (number) => around(node, `(randomBugs.isOn(${number}) !== (`, '))');
    changes.push({ kind: 'flipped comparison', at, what: instead(flipped[operator]), splices });
  }
  if (operator in offByOne) {
    const comma = { at, removed: operator.length, added: ',', order: 0 };
    const splices = (number) => [...around(node, `randomBugs.compare(${number}, '${operator}', `, ')'), comma];
    changes.push({ kind: 'off by one', at, what: instead(offByOne[operator]), splices });
  }
  if ((operator === '+' || operator === '-') && Number.isInteger(right.value)) {
    const what = `${right.value - 1} instead of ${right.value} in ${excerpt(node, text)}`;
    const splices = (number) => around(right, '(', ` - Number(randomBugs.isOn(${number})))`);
    changes.push({ kind: 'off by one', at, what, splices });
  }
  return changes;
}

/** Returns whether a statement has an effect that the rest can do without, as far as types go. */
function isDroppable({ type, expression, alternate }) {
  if (type === 'ExpressionStatement') return expression.callee?.type !== 'Super';
  return (type === 'IfStatement' && alternate === null) || type === 'BreakStatement' || type === 'ContinueStatement';
}

function around({ start, end }, before, after) {
  return [
    { at: start, added: before, order: 1 / (end - start) },
    { at: end, added: after, order: -1 / (end - start) },
  ];
}

function excerpt({ start, end }, text) {
  const code = text.slice(start, end).replace(/\s+/g, ' ');
  return `\`${code.length > 120 ? `${code.slice(0, 119)}…` : code}\``;
}
