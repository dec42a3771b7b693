/** How much of the kernel's TCP tables a search for listeners reads. */
import { expect, it } from 'vitest';
import { listeningAmong } from '../../../src/base/system/proc-net.ts';

const states = { listening: '0A', established: '01', timeWait: '06' } as const;
type Row = readonly [port: number, state: keyof typeof states];

function tableOf(rows: readonly Row[], hostDigits: number): string {
  const host = '0'.repeat(hostDigits);
  const lines = rows.map(([port, state], at) => {
    const local = `${host}:${port.toString(16).toUpperCase().padStart(4, '0')}`;
    return `${at}: ${local} ${host}:0000 ${states[state]} 00000000:00000000 00:00000000 00000000 0 0 ${at}`;
  });
  // Neither width is that of a read, so rows are split.
  return ['sl local_address rem_address st', ...lines].map((line) => `${line.padEnd(130 + hostDigits)}\n`).join('');
}

/** Returns the ports that listen, and the number of reads of each table that was opened. */
function search(ports: readonly number[], tcp: readonly Row[], tcp6: readonly Row[] = []) {
  const reads: Record<string, number> = {};
  const found = listeningAmong(ports, (path, pieceBytes, onPiece) => {
    const table = path === 'net/tcp' ? tableOf(tcp, 8) : tableOf(tcp6, 32);
    for (let at = 0; at < table.length; at += pieceBytes) {
      reads[path] = (reads[path] ?? 0) + 1;
      if (onPiece(table.slice(at, at + pieceBytes)) === 'stop') break;
    }
    return true;
  });
  return { found, reads };
}

const many = (state: Row[1]): Row[] => Array.from({ length: 1_000 }, (_, at) => [40_000 + at, state]);

it('reads no table for no port', () => {
  expect(search([], many('listening'))).toEqual({ found: [], reads: {} });
});

it('stops at the row of the last port', () => {
  const rows: Row[] = [[80, 'listening'], [81, 'listening'], ...many('established')];
  expect(search([81, 80], rows)).toEqual({ found: [81, 80], reads: { 'net/tcp': 3 } });
});

it('leaves each table at its first socket in TIME_WAIT', () => {
  const { found, reads } = search([80, 81], many('timeWait'), [[81, 'listening'], ...many('timeWait')]);
  expect([found, reads]).toEqual([[81], { 'net/tcp': 2, 'net/tcp6': 4 }]);
});

it('finds listeners behind connections, as in a sandbox, and takes no connection for a listener', () => {
  const listeners = many('listening');
  const ports = listeners.map(([port]) => port);
  expect(search([80, ...ports], [[80, 'established'], ...listeners]).found).toEqual(ports);
});
