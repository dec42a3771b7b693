/** Returns the text without its last word. Pure. */
export function withoutLastWord(text: string): string {
  const typed = text.trimEnd();
  let end = typed.length;
  while (end > 0 && typed[end - 1]?.trim() !== '') end--;
  return typed.slice(0, end);
}
