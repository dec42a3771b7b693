/** Returns a URL that others may see, without the user and password that it may contain. */
export function shownUrl(url: string): string {
  return url.replace(/^(https?:\/\/)[^/?#]*@/, '$1');
}

/** Masks the password of every URL in a text. A variable in place of a password stays. */
export function maskUrlPasswords(text: string): string {
  return text.replace(/(:\/\/[^\s:/?#@"']*:)(?!\$\{?\w+\}?@)[^\s/?#"']+@/g, '$1***@');
}
