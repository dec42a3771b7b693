/** Turns a JSON Schema into Markdown tables of its keys. */

export interface JsonSchema {
  readonly type?: string;
  readonly description?: string;
  readonly const?: unknown;
  readonly enum?: readonly unknown[];
  readonly pattern?: string;
  readonly properties?: Readonly<Record<string, JsonSchema>>;
  readonly additionalProperties?: JsonSchema | boolean;
  readonly items?: JsonSchema;
  readonly anyOf?: readonly JsonSchema[];
  readonly oneOf?: readonly JsonSchema[];
  readonly allOf?: readonly JsonSchema[];
  readonly $ref?: string;
  readonly $defs?: Readonly<Record<string, JsonSchema>>;
}

/** Fewer rows are easier to read again than to look up. */
const sharedRowsMin = 7;

/**
 * Returns one section for each mapping. A mapping with the same keys as an earlier one refers to it. The sections of
 * `firstKey` precede those of its siblings, so they have the tables that others refer to.
 */
export function keyTables(root: JsonSchema, firstKey?: string): string {
  const alternatives = (schema: JsonSchema): readonly JsonSchema[] => {
    const target = root.$defs?.[schema.$ref?.split('/').at(-1) ?? ''];
    return [
      schema,
      ...[target ?? [], schema.anyOf ?? [], schema.oneOf ?? [], schema.allOf ?? []].flat().flatMap(alternatives),
    ];
  };
  const seen = new Map<string, string>();
  const sections = (path: string, schemas: readonly JsonSchema[]): readonly string[] => {
    const forms = schemas.flatMap(alternatives);
    const keys = new Map<string, JsonSchema[]>();
    for (const [key, value] of forms.flatMap(({ properties = {} }) => Object.entries(properties)))
      keys.set(key, [...(keys.get(key) ?? []), value]);
    const rows = [...keys].map(([key, values]) => row(key, values.map(alternatives))).join('\n');
    const heading = path === '' ? '## Top level' : `## \`${path}\``;
    if (keys.size > 0 && seen.has(rows)) return [`${heading}\nThe same keys as \`${seen.get(rows)}\`.`];
    const table = tableOf(rows.split('\n'), seen);
    seen.set(rows, path);
    const items = forms.flatMap((form) => form.items ?? []);
    const values = forms.flatMap(({ additionalProperties: value }) => (typeof value === 'object' ? value : []));
    const orderedKeys = [...keys].sort(([a], [b]) => Number(b === firstKey) - Number(a === firstKey));
    return [
      ...(keys.size === 0 ? [] : [`${heading}\n${table}`]),
      ...orderedKeys.flatMap(([key, children]) => sections(path === '' ? key : `${path}.${key}`, children)),
      ...(items.length === 0 ? [] : sections(`${path}[]`, items)),
      ...(values.length === 0 ? [] : sections(`${path}.NAME`, values)),
    ];
  };
  return sections('', [root]).join('\n\n');
}

/** Lays out rows. If an earlier table has many of them, their keys refer to it. `earlier` maps the rows of each table to its path. */
function tableOf(rows: readonly string[], earlier: ReadonlyMap<string, string>): string {
  const table = (own: readonly string[]) => ['| key | value | meaning |', '|---|---|---|', ...own].join('\n');
  for (const [earlierRows, path] of earlier) {
    const shared = rows.filter((line) => earlierRows.includes(line));
    if (shared.length < sharedRowsMin) continue;
    const keys = shared.map((line) => line.split(' ')[1]);
    return `${table(rows.filter((line) => !shared.includes(line)))}\n\nAlso, as in \`${path}\`: ${keys.join(', ')}.`;
  }
  return table(rows);
}

/** A key has one definition in each variant of its mapping, and each definition has several forms. */
function row(key: string, definitions: readonly (readonly JsonSchema[])[]): string {
  const forms = definitions.flat();
  const meanings = definitions.flatMap((definition) => definition.find((form) => form.description)?.description ?? []);
  const description = [...new Set(meanings)].join('. ');
  return `| \`${key}\` | ${[...new Set(forms.flatMap(typeNames))].join(', ')} | ${description.replace(/[|<*$]/g, '\\$&')} |`;
}

function typeNames({ type, pattern, const: constant, enum: values }: JsonSchema): readonly string[] {
  if (constant !== undefined || values !== undefined) return (values ?? [constant]).map((value) => `\`${value}\``);
  const matches = (text: string) => pattern !== undefined && new RegExp(pattern).test(text);
  if (matches('2s') && !matches('2x')) return ['duration'];
  return type === undefined ? [] : [{ object: 'mapping', array: 'list' }[type] ?? type];
}
