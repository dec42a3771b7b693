import type { EnvironmentVariables } from '../shell/environment-variables.ts';
import { shellWords } from '../shell/shell-word.ts';
import { tryOr } from '../try-or.ts';

/** Returns a URL that others may see, without the user and password that it may contain. */
export function shownUrl(url: string): string {
  return maskPasswords(url.replace(/^(https?:\/\/)[^/?#]*@/, '$1'));
}

/** A quoted string, or a word that ends where a URL parameter, a shell word or a YAML value does. */
const value = String.raw`('[^'\n]*'|"[^"\n]*"|(?:[^\s"'&;,]|[',](?=\w))+)`;

const variable = /^"?\$\{?\w+\}?"?$/;

/** Whether a variable, a header or a field is named like a credential. */
export function isSecretName(name: string): boolean {
  return /authorization|cookie|token|secret|(?<!idempotency.?)key|passw|passphrase|credential|_(?:pass|pwd|auth)$|etcdctl_user/i.test(
    name,
  );
}

/**
 * The key of a header in a printed map, up to its value: `"cookie":` in JSON, `cookie:` in Node, `"HTTP_COOKIE"=>` in
 * Ruby, or `b'cookie',` in Python's list of pairs. Quotes are escaped if the map is within a JSON string.
 */
function headerKey(name: string): string {
  return String.raw`(?<![\w-])(?:HTTP_)?${name}(?:(?:\\{0,7}["'])? ?(?::|=>)|(?<=\(b?'[\w-]{1,32})',) ?`;
}

const openingQuote = String.raw`b?\\{0,7}["']`;
/** The rest of a quoted string, unless it has a variable. */
const quotedValue = String.raw`((?:[^"'\\\n$]|\$(?![A-Z_{])|\\[^"'\\\n])+)(?=\\{0,7}["']|\u2026|$)`;

/** Each pattern has two groups: what precedes a password, and the password. */
const passwordPatterns = [
  /(:\/\/[^\s:/?#"]*:)([^\s/?#"]+)(?=@)/g,
  // A key as the user name of an HTTP URL, as in Sentry's DSN.
  /(\bhttps?:\/\/)([\w-]{16,256})(?=@)/g,
  // A data source name of Go's MySQL driver, such as `user:password@tcp(host)/db`.
  /((?<![\w.-])[\w.-]{1,64}:)(?!\/\/|')([^\s"]{1,256}?)(?=@(?:tcp[46]?|unix)\(|@\/)/g,
  // A parameter of a URL or a form. A short value is more likely an application's own data.
  /([?&](?:\w{0,32}(?:token|secret)|api[_-]?key|password\d)=)([\w.~%+/-]{10,}=*)(?=[\s"'&#;]|$)/gi,
  // Without `=`, the argument of -b is a file of cookies.
  /((?:\s(?:-[fsSLkvi]*b|--cookie) *|\bCookie: *)["']?(?=[\w.-]+=))((?:[^\s"'$;]|; ?(?=[\w.-]+=))+)(?=[\s"';]|$)/gi,
  /(\bAuthorization: *(?:Bearer|Basic) +)([\w.~+/=-]+)/gi,
  // Headers as request loggers print them. The scheme of an authorization stays, and a list may have several cookies.
  new RegExp(
    String.raw`(${headerKey('(?:proxy[-_])?authorization')}(?:\[\s*)?${openingQuote}(?:[a-z]+ )?)(?![a-z]+ )${quotedValue}`,
    'gim',
  ),
  new RegExp(
    String.raw`(${openingQuote})(?<=${headerKey('(?:set[-_])?cookie')}(?:\[\s*(?:${openingQuote}[^"'\n]{0,4096}["'],\s*){0,32})?${openingQuote})${quotedValue}`,
    'gim',
  ),
  /((?:\s-H|--header) *["']?[\w-]*(?:(?<!idempotency-)key|token|secret|cookie|authorization): *(?:[a-z]+ +(?=[^\s-]))?)((?![a-z]+ +[^\s-])[^\s"'$]+)(?=[\s"']|$)/gi,
  // An API key as the user name, without a password.
  /((?:--user[ =]|\s-u )["']?)([\w.-]{16,})(?=:(?:[\s"']|$))/g,
  /("password": *")((?:[^"\\\n]|\\.)+)/gi,
  // The same within double quotes of a shell, or within another JSON string.
  /(\\"password\\{1,7}": *\\{1,7}")([^"\\\n]+)/gi,
  // An object as Node or Python prints it.
  /(\bpassword'?: ')((?:[^'\\\n]|\\.)+)/gi,
  new RegExp(`((?:password|passwd)=|--(?:new-user-)?password +)${value}`, 'gi'),
  new RegExp(
    String.raw`((?:--user[ =]|\s-u |\buser add |ETCDCTL_USER(?:=|: ))["']?[\w.@-]+:|(?<![\w/.-])root:)(?!//)${value}`,
    'g',
  ),
];

/** Masks the passwords and tokens in URLs, data source names, `password=…`, JSON, authorization and cookie headers, the headers of curl, and login flags. Variables are kept. */
export function maskPasswords(text: string): string {
  const mask = (match: string, prefix: string, password: string) => (variable.test(password) ? match : `${prefix}***`);
  return passwordPatterns.reduce((masked, pattern) => masked.replace(pattern, mask), text);
}

/** Returns the passwords that `maskPasswords` masks, without their quotes. */
export function passwordsIn(text: string): readonly string[] {
  return passwordPatterns
    .flatMap((pattern) => [...text.matchAll(pattern)])
    .flatMap(([, , password = '']) => (variable.test(password) ? [] : password.replace(/^(["'])(.*)\1$/, '$2')));
}

/** Returns the strings of a JSON document whose keys are named like credentials. */
export function credentialFieldsIn(json: string): readonly string[] {
  return [...json.matchAll(/"([\w-]+)":\s*("(?:[^"\\]|\\.)*")/g)].flatMap(([, key = '', literal = '']) =>
    isSecretName(key) ? tryOr(() => String(JSON.parse(literal)), '') : [],
  );
}

/** Masks the value of `KEY=VALUE` if its name or one of its JSON fields suggests a credential, and otherwise its passwords. */
export function maskAssignment(assignment: string): string {
  const [, key, value = ''] = /^(\w+)=(.*)$/s.exec(assignment) ?? [];
  const isSecret = key !== undefined && (isSecretName(key) || credentialFieldsIn(value).length > 0);
  return isSecret && !variable.test(value) ? `${key}=***` : maskPasswords(assignment);
}

/** The whole shell word after `--env`. */
const envWord = /(?<=--env(?:=| {1,9}))(?:'[^']*'|"(?:[^"\\]|\\.)*"|\\.|[^\s'"\\])+/g;

/** Returns the unquoted values of a command's `--env` flags. */
function envFlagsIn(command: string): readonly string[] {
  return (command.match(envWord) ?? []).flatMap((word) => shellWords(word) ?? []);
}

/** Masks each `--env KEY=VALUE` of a command whose whole value is a secret, however it is quoted. */
export function maskEnvFlags(command: string): string {
  return command.replace(envWord, (word) => {
    const shown = maskAssignment(shellWords(word)?.[0] ?? '');
    return /^\w+=\*{3}$/.test(shown) ? shown : word;
  });
}

/** Matches an assignment in a command: the name, the equals sign with a quote, and the literal beginning of the value. */
export const assignment = /(?<=^|\s)([A-Z_][A-Z\d_]*)(=["']?)([^\s"'$;]+)/g;

/** Returns the command with these values for the variables that `assignmentsIn` finds. */
export function withAssignments(command: string, values: Readonly<Record<string, string>>): string {
  const assigned = assignmentsIn(command);
  return Object.entries(values).reduce(
    (text, [name, value]) =>
      ['', '"', "'"].reduce((own, quote) => {
        const written = quote === '' && /\s/.test(value) ? JSON.stringify(value) : value;
        return own.replaceAll(`${name}=${quote}${assigned[name]}`, () => `${name}=${quote}${written}`);
      }, text),
    command,
  );
}

/** Returns the variables that a command sets to literal values. */
export function assignmentsIn(command: string): EnvironmentVariables {
  const flags = envFlagsIn(command).map((word) => /^(\w+)(=)([^$].*)/s.exec(word));
  const all = [...command.matchAll(assignment), ...flags.filter((flag) => flag !== null)];
  return Object.fromEntries(all.map(([, name = '', , value]) => [name, value]));
}
