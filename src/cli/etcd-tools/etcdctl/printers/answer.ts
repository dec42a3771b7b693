/** Chooses the printer of an output format, and loads only that one. */
import { bytesOfText } from '../../../../base/text/byte-text.ts';
import { type MethodPath, messagesOf, type RequestOf, type ResponseOf } from '../../../../etcd/proto/methods.ts';
import { exitCode, Failure } from '../../cobra/failure.ts';
import type { OutputFormat } from '../flags.ts';
import type { AnswerPrinter, Pieces, Style } from './answer-printer.ts';

/** How many bytes are printed at once, or more if a single value has more. */
const blockBytes = 1024 * 1024;

/** Resolves to what is to be printed. Rejects with a Failure if the format does not support the answer. */
export async function printedBlocks<Path extends MethodPath>(
  format: OutputFormat,
  path: Path,
  response: ResponseOf<Path>,
  request: Partial<RequestOf<Path>>,
  style: Style,
): Promise<Iterable<Uint8Array>> {
  if (format === 'json') return blocksOf((await import('./json.ts')).answerJson(path, response, style));
  if (format === 'protobuf') return [(await import('./protobuf.ts')).answerBytes(path, response)];
  const print = (await printerOf(format))[path];
  if (print === undefined) throw new Failure(exitCode.badFeature, `${format} not supported as output format`);
  return blocksOf(print(response, messagesOf(path).request.create(request), style));
}

function* blocksOf(text: string | Pieces): Iterable<Uint8Array> {
  let [block, bytes]: [Uint8Array[], number] = [[], 0];
  for (const piece of typeof text === 'string' ? [text] : text) {
    const added = typeof piece === 'string' ? bytesOfText(piece) : piece;
    block.push(added);
    bytes += added.length;
    if (bytes < blockBytes) continue;
    yield Buffer.concat(block);
    [block, bytes] = [[], 0];
  }
  yield Buffer.concat(block);
}

async function printerOf(format: 'fields' | 'simple' | 'table'): Promise<AnswerPrinter> {
  if (format === 'simple') return (await import('./simple.ts')).simple;
  return format === 'fields' ? (await import('./fields.ts')).fields : (await import('./table.ts')).table;
}
