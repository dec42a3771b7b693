/** Replaces `--base-port auto` by the ports of the checkout, for a run that is about to start. */
import { realpathSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { isWarning, type Warning, warning } from '../base/notice.ts';
import { err, ok, type Result } from '../base/result.ts';
import { portsOf } from '../supervisor/config/ports.ts';
import { knownClustersFolder } from '../supervisor/etcd/known-clusters.ts';
import { autoBasePortMin, type Spec } from '../supervisor/plan.ts';
import { reserveBasePort } from '../supervisor/ports/checkout-ports.ts';
import { serverPort } from '../supervisor/ports/server-port.ts';
import { assignedPorts } from '../supervisor/ready/checked-addresses.ts';
import { readIfThere } from '../supervisor/small-files.ts';
import { procfileOf, stateDirOf } from './options.ts';
import { planRun, type RunPlan } from './plan.ts';
import { planAll, withAll } from './planned-specs.ts';
import { configFile, type Reader } from './read-config.ts';
import { type Refusal, reportAll } from './report.ts';
import { portVariables } from './variables.ts';

/** Reserves ports for all entries, including those that the run leaves out. Other plans are returned unchanged. */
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
  const file = procfileOf(options);
  const request = {
    procfile: join(realpathSync(dirname(file)), basename(file)),
    offsets,
    fixedPorts: specs.flatMap(fixedOf),
  };
  const clusters = knownClustersFolder(process.env);
  const folder = join(clusters === null ? stateDirOf(options) : dirname(clusters), 'ports');
  const basePort = await reserveBasePort(request, folder, (message) => reader.report(warning(message)));
  if (!basePort.ok) {
    reader.report(basePort.error);
    return err('failed');
  }
  // The first plan has reported the warnings.
  const report: Reader['report'] = (notice) => isWarning(notice) || reader.report(notice);
  const moved = await planRun({ ...options, basePort: basePort.value, movesServerPorts: true }, { ...reader, report });
  if (moved.ok) reportAll([...literalPortNotices(plan, moved.value)], reader.report);
  return moved;
}

/** Says which literal ports have moved, and what to change where one still ties the checkouts together. */
function* literalPortNotices(original: RunPlan, moved: RunPlan): Generator<string | Warning> {
  for (const spec of moved.planned.specs.filter(({ instance }) => instance === 1)) {
    const { name, command } = spec;
    const before = serverPort(original.planned.specs.find((other) => other.name === name)?.command ?? '');
    const port = serverPort(command);
    const [, literal] = /\s(?:-p|--port)[ =](\d{4,5})\b/.exec(command) ?? [];
    if (port === null && literal !== undefined)
      yield warning(`${name} has port ${literal} in every checkout: if it listens there, write $PORT in its command`);
    if (before === null || before === port) continue;
    yield `${name} gets port ${port} instead of ${before}, because the base port is auto`;
    const [variable] = Object.keys(portVariables([{ ...spec, port }]));
    for (const place of placesNaming(before, moved))
      yield warning(
        `${place} still names port ${before}: write $${variable} there, or $PORT in the settings of ${name}`,
      );
  }
}

function placesNaming(port: number, { planned, environment, options }: RunPlan): readonly string[] {
  const mention = new RegExp(`(?::|\\bport: *)${port}\\b`);
  const texts = {
    ...Object.fromEntries(planned.specs.map(({ entry, command }) => [`the command of ${entry}`, command])),
    [configFile(options)]: readIfThere(configFile(options)).replace(/#.*/g, ''),
    ...environment,
  };
  return Object.entries(texts).flatMap(([place, text = '']) => (mention.test(text) ? place : []));
}
