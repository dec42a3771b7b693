// Draws what `tmux capture-pane -e` has captured as an SVG. The picture plays by itself, and viewers without animation show its last moment.

/** How long the last moment stays before the picture begins again. */
const restMs = 4_000;
const [cellWidth, cellHeight, margin] = [8.43, 18, 12];
const [foreground, background] = ['#d8dee9', '#16181d'];

/** Returns a colour of xterm's palette, as `#rrggbb`. */
function colourOf(index) {
  const hex = (...parts) => `#${parts.map((part) => part.toString(16).padStart(2, '0')).join('')}`;
  const basic = ['#16181d', '#ff5f5f', '#87d787', '#ffd75f', '#5f87ff', '#d787d7', '#5fd7ff', '#d8dee9'];
  if (index < 16) return basic[index % 8];
  if (index > 231) return hex(...Array(3).fill(8 + 10 * (index - 232)));
  const part = (value) => (value === 0 ? 0 : 55 + 40 * value);
  return hex(part(Math.floor((index - 16) / 36)), part(Math.floor((index - 16) / 6) % 6), part((index - 16) % 6));
}

/** Changes the style as the parameters of an SGR sequence say. */
function restyle(style, parameters) {
  const codes = parameters.split(';').map(Number);
  while (codes.length > 0) {
    const code = codes.shift();
    if (code === 0) Object.assign(style, { fill: foreground, under: null, isBold: false });
    else if (code === 1) style.isBold = true;
    else if (code === 7) Object.assign(style, { fill: style.under ?? background, under: style.fill });
    else if (code === 39) style.fill = foreground;
    else if (code === 49) style.under = null;
    else if (code === 38 || code === 48) {
      const [kind, ...rest] = codes.splice(0, codes[0] === 2 ? 4 : 2);
      const colour = kind === 2 ? `rgb(${rest})` : colourOf(rest[0]);
      style[code === 38 ? 'fill' : 'under'] = colour;
    } else if ((code >= 30 && code < 38) || (code >= 90 && code < 98)) style.fill = colourOf(code % 10);
  }
}

/** Draws the text of a row, without its place on the picture. */
function drawn(row) {
  const style = { fill: foreground, under: null, isBold: false };
  let column = 0;
  let shapes = '';
  // biome-ignore lint/suspicious/noControlCharactersInRegex: sequences begin with one.
  for (const piece of row.split(/(\x1b\[[\d;]*m)/)) {
    if (piece.startsWith('\x1b')) {
      restyle(style, piece.slice(2, -1));
      continue;
    }
    const width = [...piece].length;
    const x = (from) => (margin + from * cellWidth).toFixed(1);
    if (style.under !== null && width > 0)
      shapes += `<rect x="${x(column)}" y="0" width="${(width * cellWidth).toFixed(1)}" height="${cellHeight}" fill="${style.under}"/>`;
    // Runs of blanks end a text, because fonts differ in how wide they make them.
    for (const { 0: text, index } of piece.matchAll(/\S+(?: \S+)*/g)) {
      const from = column + [...piece.slice(0, index)].length;
      const length = ([...text].length * cellWidth).toFixed(1);
      const escaped = text.replace(/&/g, '&amp;').replace(/</g, '&lt;');
      const bold = style.isBold ? ' font-weight="bold"' : '';
      shapes += `<text x="${x(from)}" y="14" fill="${style.fill}"${bold} textLength="${length}">${escaped}</text>`;
    }
    column += width;
  }
  return shapes;
}

/** Puts the frames, each with `atMs` and its `rows`, into one picture. A row is drawn once for each time that it changes. */
export function picture(frames, { title, columns, rows }) {
  const [{ atMs: startMs }] = frames;
  const totalMs = frames.at(-1).atMs - startMs + restMs;
  const share = (atMs) => ((atMs - startMs) / totalMs).toFixed(4);
  const groups = [];
  for (let row = 0; row < rows; row++) {
    const changes = frames.filter(({ rows }, at) => at === 0 || rows[row] !== frames[at - 1].rows[row]);
    for (const [at, { atMs, rows: seen }] of changes.entries()) {
      const shapes = drawn(seen[row]);
      if (shapes === '') continue;
      const next = changes[at + 1]?.atMs;
      const [values, times] =
        next === undefined
          ? ['hidden;visible', `0;${share(atMs)}`]
          : ['hidden;visible;hidden', `0;${share(atMs)};${share(next)}`];
      const animation = `<animate attributeName="visibility" calcMode="discrete" dur="${totalMs.toFixed(0)}ms" repeatCount="indefinite" values="${values}" keyTimes="${times}"/>`;
      const hidden = next === undefined ? '' : ' visibility="hidden"';
      const place = `transform="translate(0 ${margin + row * cellHeight})"`;
      groups.push(`<g ${place}${hidden}>${changes.length === 1 ? '' : animation}${shapes}</g>`);
    }
  }
  const size = [2 * margin + columns * cellWidth, 2 * margin + rows * cellHeight].map(Math.ceil).join(' ');
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${size}" font-family="DejaVu Sans Mono,Menlo,Consolas,monospace" font-size="14">
<title>${title}</title>
<rect width="100%" height="100%" rx="8" fill="${background}"/>
${groups.join('\n')}
</svg>
`;
}
