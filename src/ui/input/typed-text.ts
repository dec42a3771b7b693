/** What a program gets for the keys of a user, who types into it through the dashboard. Pure. */
import type { InputModes } from '../../supervisor/process/leader.ts';
import type { KeyEvent, PasteEvent } from './event.ts';

/**
 * Returns the bytes that the user's terminal has sent: the program has the same TERM, and may tell Ctrl-J from Enter.
 * Only the two modes that the program sets in its own terminal, and not in the user's, change them.
 */
export function typedText(event: KeyEvent | PasteEvent, modes?: InputModes): string {
  if (event.type === 'paste') {
    const text = event.text.replace(/\r?\n/g, '\r');
    return modes?.bracketedPaste ? `\x1b[200~${text}\x1b[201~` : text;
  }
  const { sequence = event.text } = event;
  const isCursorKey = sequence.startsWith('\x1b[') && /^[A-DFH]$/.test(sequence.slice(2));
  return modes?.applicationCursorKeys && isCursorKey ? `\x1bO${sequence.slice(2)}` : sequence;
}
