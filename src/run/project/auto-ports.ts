/** Replaces `--base-port auto` by the ports of the checkout, for a run that is about to start. */

import { basename, dirname, join, relative, resolve } from 'node:path';
import { peekProjectFile } from '../../base/files/piped-files.ts';
import { isQualifier } from '../../base/notices/notice.ts';
import { type Qualifier, qualifier } from '../../base/notices/qualifier.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { portsOf } from '../../supervisor/config/ports.ts';
import { procfileIdentity, realPath } from '../../supervisor/control/path.ts';
import { knownClustersFolder } from '../../supervisor/etcd/known-clusters.ts';
import { autoBasePortMin, type Spec } from '../../supervisor/plan.ts';
import { reserveBasePort } from '../../supervisor/ports/checkout-ports.ts';
import type { PortMention } from '../../supervisor/ports/port-mentions.ts';
import { serverPort } from '../../supervisor/ports/server-port.ts';
import { assignedPorts } from '../../supervisor/ready/checked-addresses.ts';
import { portVariables } from '../addresses/variables.ts';
import { procfileLocation, stateDirOf } from '../options.ts';
import type { Refusal } from '../report.ts';
import { planRun, type RunPlan } from './plan.ts';
import { planAll, withAll, withBasePort } from './planned-specs.ts';
import { configFile, type Reader } from './read-config.ts';

/** Reserves ports for all entries, including the entries that the run leaves out. Other plans are returned unchanged. */
export async function withAutoPorts(plan: RunPlan, reader: Reader): Promise<Result<RunPlan, Refusal>> {
  const { options, config } = plan;
  if (options.basePort !== 'auto') return ok(plan);
  const whole = planAll(withAll(options), {}, () => {}, config);
  const specs = (whole.ok ? whole.value : plan.planned).all;
  const fixedOf = (spec: Spec) => assignedPorts(portsOf(config, { ...spec, port: null }));
  const offsets = specs
    .flatMap((spec) => assignedPorts(portsOf(config, spec)).filter((port) => !fixedOf(spec).includes(port)))
    .map((port) => port - autoBasePortMin);
  if (offsets.length === 0) return ok(plan);
  const file = procfileLocation(options);
  const request = {
    procfile: procfileIdentity(file),
    formerKey: join(realPath(dirname(file)), basename(file)),
    offsets,
    fixedPorts: specs.flatMap(fixedOf),
  };
  const clusters = knownClustersFolder(process.env);
  const folder = join(clusters === null ? stateDirOf(options) : dirname(clusters), 'ports');
  const basePort = await reserveBasePort(request, folder, (message) =>
    reader.report(qualifier('other-command', message)),
  );
  if (!basePort.ok) {
    reader.report(basePort.error);
    return err('failed');
  }
  // The first plan has reported the warnings.
  const report: Reader['report'] = (notice) => isQualifier(notice) || reader.report(notice);
  const moved = await planRun({ ...options, basePort: basePort.value, movesServerPorts: true }, { ...reader, report });
  if (moved.ok) for await (const notice of movedPortNotices(plan, moved.value)) reader.report(notice);
  return moved;
}

/** Says which literal ports have moved, and what to change where a literal port still ties the checkouts together. */
async function* movedPortNotices(original: RunPlan, moved: RunPlan): AsyncGenerator<string | Qualifier> {
  let mentions: readonly PortMention[] | undefined;
  for (const spec of moved.planned.specs.filter(({ instance }) => instance === 1)) {
    const { name, command } = spec;
    const unmoved = original.planned.specs.find((other) => other.name === name) ?? spec;
    const before = serverPort(unmoved.command) ?? usualPort(unmoved, original);
    const port = serverPort(command);
    const [, literal] = /\s(?:-p|--port)[ =](\d{4,5})\b/.exec(command) ?? [];
    if (port === null && literal !== undefined)
      yield qualifier(
        'other-command',
        `${name} has port ${literal} in every checkout: if it listens there, write $PORT in its command`,
      );
    if (before === null || before === port) continue;
    if (port !== null) yield `${name} gets port ${port} instead of ${before}, because the base port is auto`;
    const [variable] = Object.keys(portVariables([{ ...spec, port: port ?? spec.port }]));
    const places = placesNaming(before, moved);
    for (const place of places)
      yield qualifier(
        'other-command',
        `${place} still names port ${before}: write $${variable} there, or $PORT in the settings of ${name}`,
      );
    mentions ??= (await import('../../supervisor/ports/port-mentions.ts')).portMentions(
      resolve(dirname(procfileLocation(moved.options))),
    );
    const reported = new Set([resolve(configFile(moved.options))]);
    for (const { port: named, file, line, variable: assigned = '' } of mentions) {
      // The supervisor overrides PORT.
      if (named !== before || reported.has(file) || assigned === 'PORT' || places.includes(assigned)) continue;
      reported.add(file);
      yield qualifier(
        'other-command',
        `${relative('.', file)}:${line} still names port ${before}: read the port of ${name} from the variable ${variable} there`,
      );
    }
  }
}

/** Returns the PORT that a process has without `--base-port auto`, or null if the PORT is fixed or probably unused. */
function usualPort(spec: Spec, { options, config, environment }: RunPlan): number | null {
  const { PORT } = environment;
  const { basePort, setPorts } = withBasePort(
    { ...options, basePort: null },
    config,
    PORT === undefined ? {} : { PORT },
  );
  const isUsed = (config.basePort ?? PORT) !== undefined || /\$\{?PORT\b/.test(spec.command);
  if (spec.port === null || portsOf(config, spec).port !== spec.port || !setPorts || !isUsed) return null;
  return typeof basePort === 'number' ? basePort + spec.port - autoBasePortMin : null;
}

function placesNaming(port: number, { planned, environment, options }: RunPlan): readonly string[] {
  const mention = new RegExp(`(?::|\\bport: *)${port}\\b`);
  const texts = {
    ...Object.fromEntries(planned.specs.map(({ entry, command }) => [`the command of ${entry}`, command])),
    [configFile(options)]: peekProjectFile(configFile(options)).replace(/#.*/g, ''),
    ...environment,
  };
  return Object.entries(texts).flatMap(([place, text = '']) => (mention.test(text) ? place : []));
}
