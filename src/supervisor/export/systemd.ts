/** systemd: a service for each instance and one target for all of them (systemd.service(5), systemd.syntax(7)). Pure. */
import {
  type Application,
  type ExportFile,
  fileSafe,
  graceSeconds,
  restartsWhen,
  signature,
  type Unit,
} from './application.ts';

/** The delay before a restart. It is too long to reach systemd's limit of 5 starts in 10 seconds, so a crash loop goes on slowly. */
const restartSeconds = 3;

export function systemd(app: Application): readonly ExportFile[] {
  const target = `${app.name}.target`;
  const services = app.units.map((unit) => ({
    name: `${unitName(app, unit)}.service`,
    text: service(app, unit, target),
  }));
  return [...services, { name: target, text: targetUnit(app, services) }];
}

function service(app: Application, unit: Unit, target: string): string {
  const name = unitName(app, unit);
  const log = app.log === null ? 'journal' : `append:${percent(app.log)}/${name}.log`;
  return lines([
    `# ${signature('systemd', app.name)}`,
    '[Unit]',
    `Description=${app.name} ${fileSafe(unit.entry)}.${unit.instance}`,
    `PartOf=${target}`,
    'StopWhenUnneeded=yes',
    'After=network.target',
    ...unit.dependsOn.flatMap((one) => {
      const needed = `${unitName(app, one)}.service`;
      // If a task fails, this service must not start. If a running process fails later, this service is left alone.
      return [`${one.finishes ? 'Requires' : 'Wants'}=${needed}`, `After=${needed}`];
    }),
    ...(unit.restart === null || unit.restart.when === 'no'
      ? []
      : [
          `StartLimitIntervalSec=${unit.restart.windowMs}ms`,
          `StartLimitBurst=${unit.restart.maxRestarts + 1}`, // the first start counts
        ]),
    '',
    '[Service]',
    // Services that come after a oneshot service wait until it has ended.
    ...(unit.finishes ? ['Type=oneshot', 'RemainAfterExit=yes'] : []),
    ...(app.user === null ? [] : [`User=${app.user}`]),
    `WorkingDirectory=${percent(unit.cwd)}`,
    ...Object.entries(unit.env).map(([key, value]) => `Environment=${quoted(`${key}=${value}`)}`),
    // Only in ExecStart does `$` mean something to systemd.
    `ExecStart=/bin/sh -c ${quoted(unit.command).replaceAll('$', '$$$$')}`,
    `Restart=${restartsWhen(unit)}`,
    `RestartSec=${unit.restart === null ? `${restartSeconds}s` : `${unit.restart.initialMs}ms`}`,
    'StandardInput=null',
    `StandardOutput=${log}`,
    `StandardError=${log}`,
    `SyslogIdentifier=${name}`,
    'KillMode=control-group',
    `KillSignal=${unit.stopSignal}`,
    `TimeoutStopSec=${graceSeconds(unit)}s`,
  ]);
}

function targetUnit(app: Application, services: readonly ExportFile[]): string {
  return lines([
    `# ${signature('systemd', app.name)}`,
    '[Unit]',
    `Description=${app.name}`,
    ...services.map((one) => `Wants=${one.name}`),
    '',
    '[Install]',
    // Without a user, the services are for a user's own service manager, which has no multi-user.target.
    `WantedBy=${app.user === null ? 'default' : 'multi-user'}.target`,
  ]);
}

function unitName(app: Application, unit: Pick<Unit, 'entry' | 'instance'>): string {
  return `${app.name}-${fileSafe(unit.entry)}.${unit.instance}`;
}

/** Quotes one word of a setting, with C escapes inside double quotes. No specifier is expanded. */
function quoted(text: string): string {
  const escaped = text.replace(/[\\"]/g, '\\$&').replaceAll('\n', '\\n').replaceAll('\t', '\\t');
  return `"${percent(escaped)}"`;
}

function percent(text: string): string {
  return text.replaceAll('%', '%%');
}

function lines(all: readonly string[]): string {
  return `${all.join('\n')}\n`;
}
