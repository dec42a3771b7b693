/**
 * The sentences of the generic ending, which a search appends to a sequence in order to read each member's copy.
 * Stored findings contain them, and `chaos watch` recognizes the ending by them, so they are part of the format. Pure.
 */

export const restartSentence = 'All members restart.';
export const readSentence = "Each member's copy is read.";

export function electionSentence(member: string): string {
  return `${member} leads, so that its copy is read.`;
}

export function isEndingSentence(sentence = ''): boolean {
  return sentence === restartSentence || sentence === readSentence || sentence.endsWith(electionSentence(''));
}
