/**
 * Masks everything on the dashboard's screen that differs between two runs with three members, and nothing else:
 * - Members get names for their parts, and are listed in this order: `etcdL` leads, `etcdX` is the one that the last fault affects, `etcdF`
 *   follows.
 * - Terms become letters, in the order of the terms.
 * - Figures of which only the form is known become `#`.
 * - Lanes show only the present. Into which column an event falls, and when it scrolls out, depends on the clock; the
 *   screens of recordings cover the past.
 *
 * Text without a known form stays as it is, so that the comparison finds it. Rows and columns keep their places.
 */

export interface TargetResolver {
  readonly leads: string | null;
  /** The member that the last fault affected. */
  readonly hit: string | null;
}

interface Size {
  readonly columns: number;
  readonly rows: number;
}

/** A column title of the table, and where it begins and ends. */
interface Title {
  readonly text: string;
  readonly from: number;
  readonly to: number;
}

const leftAligned = ['NAME', 'ROLE', 'ENDPOINT', 'VERSION'];

/** The forms of values in columns of which only the form is known. */
const forms: Readonly<Record<string, RegExp>> = {
  INDEX: /^\d+$/,
  APPLIED: /^\d+$/,
  LAG: /^[▁-█]+ +\d+$/,
  'COMMIT/S': /^[\d.]+k?$/,
  'DB/IN USE': /^[\d.]+[BKM]\/[\d.]+[BKM]$/,
  // There is no value if nothing was written lately.
  SYNC99: /^(?:[\d.]+m?s|-)$/,
  'ELECTION TIMER': /^[\d.]+s of [\d.]+s$/,
  HEALTH: /^(?:[\d.]+m?s|>1s|failed)$/,
  CPU: /^\d+%$/,
  RSS: /^[\d.]+M$/,
  UP: /^[\dhms]+$/,
  STARTS: /^\d+$/,
  PID: /^\d+$/,
  ENDPOINT: /^127\.0\.0\.1:\d{5}$/,
};

/** A log line, its continuation, or an empty row. Their numbers depend on the length of paths, and on the selected member. */
const logRow = /^(?:\d\d:\d\d:\d\d(?:\.\d{3})? etcd\d [ WED*] \S| {17}).*$/;
const clock = /^\d\d:\d\d:\d\d/;

/** Returns the rows of the table of members by name, with role and term as they are shown. */
export function membersOn(screen: string): ReadonlyMap<string, { readonly role: string; readonly term: string }> {
  const rows = [...screen.matchAll(/^[ ▸] (etcd\d) +(\S.*?) +(\d+|-) {2}/gm)];
  return new Map(rows.map(([, name = '', role = '', term = '']) => [name, { role, term }]));
}

export function masked(screen: string, size: Size, cast: TargetResolver): string {
  return new Mask(screen, size, cast).text();
}

class Mask {
  readonly #rows: readonly string[];
  readonly #width: number;
  readonly #names: readonly string[];
  readonly #cast: TargetResolver;
  readonly #terms: readonly string[];

  constructor(screen: string, { columns, rows }: Size, cast: TargetResolver) {
    this.#width = columns;
    this.#rows = screen
      .split('\n')
      .slice(0, rows)
      .map((row) => row.padEnd(columns));
    this.#cast = cast;
    const members = membersOn(screen);
    this.#names = [...members.keys()].sort((a, b) => this.#rank(a) - this.#rank(b));
    const terms = [...members.values()].map((one) => one.term).filter((term) => term !== '-');
    this.#terms = [...new Set(terms)].sort((a, b) => Number(a) - Number(b));
  }

  text(): string {
    const rows = [...this.#rows];
    const at = (title: string) => rows.findIndex((row) => new RegExp(`^[━─]{2} ${title} `).test(row));
    const [members, timeline, logs] = [at('Members'), at('Leadership'), at('Logs')];
    if (members !== 1 || timeline < members || logs < timeline) return rows.map((row) => row.trimEnd()).join('\n');
    // The logs begin where the events end, and their number differs from run to run. So masked events count as logs.
    const middle = this.#middle(rows.slice(timeline, logs)).map((row) => row.trimEnd());
    const known = middle.findLastIndex((row) => row !== '…') + 1;
    const masked = [
      this.#header(rows[0] ?? ''),
      rows[1] ?? '',
      ...this.#table(rows.slice(2, timeline)),
      ...middle.slice(0, known),
      this.#logTitle(rows[logs] ?? ''),
      ...middle.slice(known),
      ...rows.slice(logs + 1, -2).map((row) => row.replace(logRow, '…')),
      ...rows.slice(-2).map((row) => row.replace(/(?<=127\.0\.0\.1:)\d{5}/g, '#####')),
    ];
    return `${masked.map((row) => row.trimEnd()).join('\n')}\n`;
  }

  /** The lines of one process are shown if somebody had to select it. */
  #logTitle(row: string): string {
    return filled(filled(row, /[\d,]+ lines/, '# lines'), /(?<= · )etcd\d · /, '');
  }

  #rank(name: string): number {
    if (name === this.#cast.leads) return 0;
    return name === this.#cast.hit ? 1 : 2;
  }

  #role(name: string): string {
    return `etcd${'LXF'[this.#rank(name)] ?? '?'}`;
  }

  /** Masks the names, terms and fault ids in a sentence. */
  #said(text: string): string {
    return text
      .replace(/\betcd\d, etcd\d\b/g, (list) =>
        list
          .split(', ')
          .sort((a, b) => this.#rank(a) - this.#rank(b))
          .join(', '),
      )
      .replace(/\betcd\d\b/g, (name) => this.#role(name))
      .replace(/\bterm (\d+)/g, (_, term: string) => `term ${this.#term(term)}`)
      .replace(/\bf\d+\b/g, 'f#');
  }

  #term(term: string): string {
    const rank = this.#terms.indexOf(term);
    return 'abcdefgh'[rank] ?? term;
  }

  #header(row: string): string {
    const [, left = row, tabs = ''] = /^(.*?\S) +((?: 1 overview .* 4 logs )?) *\d+[hms\d]* $/.exec(row) ?? [];
    const right = `${tabs}${'#'.padStart(7)} `;
    return this.#said(left).padEnd(this.#width - right.length) + right;
  }

  #table([titles = '', ...rows]: readonly string[]): readonly string[] {
    const columns = [...titles.matchAll(/\S+(?: \S+)*/g)].map((match): Title => {
      const [text] = match;
      return { text, from: match.index, to: match.index + text.length };
    });
    const named = new Map(rows.map((row) => [row.slice(2, 7), row]));
    return [titles, ...this.#names.map((name) => this.#tableRow(named.get(name) ?? '', columns))];
  }

  #tableRow(row: string, columns: readonly Title[]): string {
    let masked = row.slice(0, 2);
    for (const [index, { text, from, to }] of columns.entries()) {
      const isLeft = leftAligned.includes(text);
      const before = columns[index - 1];
      const next = columns[index + 1];
      const nextIsLeft = next === undefined || leftAligned.includes(next.text);
      // A left-aligned column reaches up to the next title. A right-aligned one begins where the previous one ended.
      const first = isLeft || before === undefined || leftAligned.includes(before.text) ? from : before.to;
      const last = !isLeft ? to : nextIsLeft ? (next?.from ?? this.#width) : next.from;
      const cell = this.#cell(text, row.slice(first, last).trim());
      masked = masked.padEnd(first) + (isLeft ? cell.padEnd(last - first) : cell.padStart(last - first));
    }
    return masked;
  }

  #cell(title: string, text: string): string {
    if (title === 'NAME') return this.#role(text);
    if (title === 'TERM') return this.#term(text);
    if (forms[title]?.test(text) !== true) return text;
    if (title === 'LAG') return '▁▁▁▁▁▁▁▁   #';
    return title === 'ENDPOINT' ? '127.0.0.1:#####' : '#';
  }

  /** The timeline, with the links beside it if there is room. */
  #middle([title = '', ...body]: readonly string[]): readonly string[] {
    const beside = title.indexOf('── Links ');
    const width = beside < 0 ? this.#width : beside - 1;
    const left = [
      filled(title.slice(0, width), /last change took \S+/, 'last change took #'),
      ...this.#timeline(body.map((row) => row.slice(0, width))),
    ];
    if (beside < 0) return left;
    const right = [title.slice(beside), ...this.#links(body.map((row) => row.slice(beside)))];
    return left.map((row, index) => `${row.padEnd(width)} ${right[index] ?? ''}`);
  }

  #timeline(rows: readonly string[]): readonly string[] {
    const count = rows.findIndex((row) => clock.test(row));
    const drawn = rows.slice(0, count);
    return [...(count === 1 ? this.#strip(drawn[0] ?? '') : this.#lanes(drawn)), ...this.#events(rows.slice(count))];
  }

  /** A small screen has one lane for all members, with the numbers of those who led. This keeps the last one. */
  #strip(row: string): readonly string[] {
    return [
      row.slice(0, 6) +
        this.#role(`etcd${row.at(-2)}`)
          .slice(-1)
          .padStart(row.length - 7),
    ];
  }

  #lanes(rows: readonly string[]): readonly string[] {
    const lanes = this.#names.map((name) => {
      const row = rows.find((candidate) => candidate.startsWith(name)) ?? '';
      return this.#role(name).padEnd(row.length - 2) + row.at(-2);
    });
    const marksAndAxis = rows.slice(lanes.length).map((row) => row.replace(/[!+★▲∘×↑]/g, ' ').replace(/\d/g, '#'));
    return [...lanes, ...marksAndAxis];
  }

  /** The last new leader or heal. The number and the order of the other events differ in each run. */
  #events(rows: readonly string[]): readonly string[] {
    const output = rows.map((row) =>
      this.#said(row)
        .trimEnd()
        .replace(/^[\d:.]{12}(?= )/, '##:##:##.###'),
    );
    const kept = output
      .filter((row) => /^\S+ [★+] /.test(row))
      .map((row) => row.replace(/(?<=leads in term \w, )[\d.]+m?s/, '#'));
    return [...kept.slice(0, 1), ...output.slice(1).map(() => '…')];
  }

  #links([head = '', ...rows]: readonly string[]): readonly string[] {
    const cell = 15;
    const label = 7;
    const columns = new Map([0, 1, 2].map((at) => [head.slice(label + at * cell, label + (at + 1) * cell).trim(), at]));
    const named = new Map(rows.map((row) => [row.slice(0, 5), row]));
    const cells = (row: string) =>
      this.#names.map((name) => {
        const from = label + (columns.get(name) ?? 0) * cell;
        const text = row.slice(from, from + cell).trim();
        return this.#said(text.replace(/^● [\d.]+m?s/, '●')).padEnd(cell);
      });
    const faults = rows.slice(this.#names.length).map((row) => row.trimEnd());
    return [
      head.slice(0, label) + this.#names.map((name) => this.#role(name).padEnd(cell)).join(''),
      ...this.#names.map((name) => this.#role(name).padEnd(label) + cells(named.get(name) ?? '').join('')),
      ...this.#faults(faults),
    ];
  }

  /** Each fault takes two rows, even if its figures are short enough for one. */
  #faults(rows: readonly string[]): readonly string[] {
    const text = rows.filter((row) => row !== '').join('\n');
    const apart = text.replace(/(?:\n?) {2,}[\dhms]+, effective after [\d.]+m?s/g, '\n   #, effective after #');
    return this.#said(apart).split('\n');
  }
}

/** Replaces the variable part of a row, and adjusts the length of its rule to the new width. */
function filled(row: string, variable: RegExp, fixed: string): string {
  const shorter = row.replace(variable, fixed);
  const rule = '─'.repeat(Math.max(0, row.length - shorter.length));
  return shorter.replace(/(?<=^── \w+ ─*)(?=─ )/, rule).slice(0, row.length);
}
