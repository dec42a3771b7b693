/**
 * Makes text from elsewhere safe for a terminal. Characters that would move the cursor, change colours or ring the bell are shown as codes.
 */

/** Matches C0 and C1 controls and DEL, except newlines and tabs. */
const controls = /(?![\n\t])\p{Cc}/gu;

/** Returns "a\x1b[2Jb", for example, in place of a sequence that clears the screen. */
export function plainText(text: string): string {
  return text.replace(controls, (control) => `\\x${control.charCodeAt(0).toString(16).padStart(2, '0')}`);
}
