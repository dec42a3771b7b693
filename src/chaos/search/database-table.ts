/** The table of a search with a row for each database, and a column for each of its faults. Pure. */
import { displayWidth } from '../../base/text/display-width.ts';
import { html, type Markup } from '../evidence/markup.ts';
import { anchorOf, itemOf, itemsOf } from './items.ts';
import { type DatabaseCell, databaseFaultTitles, type Exploration, trialMarks } from './result.ts';

export const databaseCaption = 'the time without writes, or what has failed';
const columnGap = 3;

export function databaseLines(result: Pick<Exploration, 'databases'>): readonly string[] {
  const rows = databaseRows(result).map((row) => `  ${row.map(({ text }) => text).join('')}`.trimEnd());
  return rows.length === 0 ? [] : [`${databaseCaption}:`, ...rows];
}

/** Returns the row of titles and a row for each database, with texts that are padded to their columns. Empty without databases. */
export function databaseRows(
  result: Pick<Exploration, 'databases'>,
): readonly (readonly (Pick<DatabaseCell, 'text'> & Partial<Pick<DatabaseCell, 'outcome'>>)[])[] {
  const { titles, rows } = gridOf(result);
  if (rows.length === 0) return [];
  const grid = [
    ['', ...titles].map((text) => ({ text })),
    ...rows.map(({ server, cells }) => [{ text: server }, ...cells.map((cell) => ({ ...cell, text: textOf(cell) }))]),
  ];
  const widthOf = (column: number): number => Math.max(...grid.map((row) => displayWidth(row[column]?.text ?? '')));
  const padding = (text: string, column: number): string =>
    column === titles.length ? '' : ' '.repeat(widthOf(column) - displayWidth(text) + columnGap);
  return grid.map((row) => row.map((cell, column) => ({ ...cell, text: cell.text + padding(cell.text, column) })));
}

/** A failed cell links to the section of its item. */
export function databaseTable(result: Pick<Exploration, 'databases' | 'findings'>): Markup | null {
  const { titles, rows } = gridOf(result);
  if (rows.length === 0) return null;
  const items = itemsOf(result.findings);
  const cellOf = (cell: DatabaseCell | undefined): Markup => {
    const item = itemOf(cell?.finding, items);
    const content = item === undefined ? textOf(cell) : html`<a href="#${anchorOf(item)}">${textOf(cell)}</a>`;
    return html`<td class="${cell?.outcome ?? ''}">${content}</td>`;
  };
  return html`<table class="databases grid"><caption>Databases: ${databaseCaption}</caption>
<thead><tr><th></th>${titles.map((title) => html`<th>${title}</th>`)}</tr></thead>
<tbody>${rows.map(({ server, cells }) => html`<tr><th>${server}</th>${cells.map(cellOf)}</tr>`)}</tbody></table>`;
}

/** A column is left out if no database has its fault. */
function gridOf({ databases = [] }: Pick<Exploration, 'databases'>): {
  readonly titles: readonly string[];
  readonly rows: readonly { readonly server: string; readonly cells: readonly (DatabaseCell | undefined)[] }[];
} {
  const columns = Object.entries(databaseFaultTitles).filter(([type]) =>
    databases.some(({ cells }) => cells.some((cell) => cell.type === type)),
  );
  return {
    titles: columns.map(([, title]) => title),
    rows: databases.map(({ server, cells }) => ({
      server,
      cells: columns.map(([type]) => cells.find((cell) => cell.type === type)),
    })),
  };
}

function textOf(cell: DatabaseCell | undefined): string {
  return cell === undefined ? '' : `${trialMarks[cell.outcome]} ${cell.text}`;
}
