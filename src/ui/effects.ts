/** Executes the effects of keys and the tour, and reports their results. */

import { spawn } from 'node:child_process';
import { unreachable } from '../base/assert.ts';
import type { Keymap } from './input/keymap.ts';
import type { Pane } from './pane.ts';
import type { Scene } from './scene.ts';
import type { Screen } from './screen.ts';
import { commandText, type DashboardAction, type DashboardSource } from './source.ts';
import type { Terminal } from './terminal/terminal.ts';
import { browserUrl } from './view-model/addresses.ts';
import { type UiEffect, withResult } from './view-model/ui-state.ts';

export interface EffectTools {
  readonly source: DashboardSource;
  readonly keymap: Keymap;
  readonly pane: Pane | null;
  readonly terminal: Terminal;
  readonly scene: Scene;
  readonly screen: Screen;
  /** Shows a line to the user. */
  report(text: string): void;
  /** Runs what follows an action, unless the dashboard has been closed meanwhile. */
  guarded(work: () => void): void;
  type(name: string, text: string): void;
  quit(): void;
}

export class Effects {
  readonly #tools: EffectTools;

  constructor(tools: EffectTools) {
    this.#tools = tools;
  }

  carryOut(effect: UiEffect): void {
    const { pane, keymap, terminal, screen } = this.#tools;
    switch (effect.type) {
      case 'act':
        void this.act(effect.action);
        return;
      case 'copy':
        this.copy(effect.text);
        return;
      case 'quit':
        if (!this.#tools.source.isJoined) this.#tools.report('stopping everything; press again to kill what is left');
        this.#tools.quit();
        return;
      case 'load':
        void this.toggleLoad();
        return;
      case 'type':
        this.#tools.type(effect.into, effect.text);
        return;
      case 'show-logs':
        pane?.showOnly(effect.of);
        screen.paneChanged();
        return;
      case 'show-answered':
        pane?.showAnswered(effect.name);
        screen.paneChanged();
        return;
      case 'open':
        void this.#open(effect.url);
        return;
      case 'open-process':
        void this.#openProcess(effect.name);
        return;
      case 'search': {
        const [key = ''] = keymap.keysOf('log-search');
        if (pane?.key({ type: 'key', key, text: '' }) === true) screen.paneChanged();
        return;
      }
      case 'suspend':
        terminal.suspend();
        return;
      case 'redraw':
        screen.repaint();
        return;
      default:
        unreachable(effect);
    }
  }

  async act(action: DashboardAction): Promise<void> {
    const { source, scene, screen, guarded } = this.#tools;
    const done = await source.act(action);
    guarded(() => {
      scene.poll();
      const result = done.ok ? done.value : done.error;
      const text = result === '' ? commandText(action, source.named) : (result.split('\n')[0] ?? '');
      scene.state = withResult(scene.state, { level: done.ok ? 'done' : 'failed', text });
      screen.paint();
    });
  }

  async toggleLoad(): Promise<void> {
    this.#tools.report((await this.#tools.source.load?.toggle()) ?? 'A recording is read-only.');
  }

  /** Copies with OSC 52. Terminals that do not know it, or must not do it, ignore it. */
  copy(text: string): void {
    this.#tools.terminal.write(`\x1b]52;c;${Buffer.from(text).toString('base64')}\x07`);
  }

  async #openProcess(name: string): Promise<void> {
    const { source, report } = this.#tools;
    const [address] = (await source.scanPorts?.(name)) ?? [];
    report(address === undefined ? `${name} is not listening on any TCP port.` : `Opening ${browserUrl(address)}`);
    if (address !== undefined) await this.#open(browserUrl(address));
  }

  async #open(url: string): Promise<void> {
    if (await openInBrowser(url)) return;
    this.copy(url);
    this.#tools.report(`copied: ${url}, because no browser could be opened`);
  }
}

/** A browser that still runs after this time has started. Some stay in the foreground. */
const startedMs = 2_000;

/** Opens a URL in the default browser. Resolves to false if the opener is missing or fails. */
export function openInBrowser(url: string): Promise<boolean> {
  return new Promise((resolve) => {
    const program = process.platform === 'darwin' ? 'open' : 'xdg-open';
    const child = spawn(program, [url], { stdio: 'ignore', detached: true });
    const timer = setTimeout(() => resolve(true), startedMs);
    const end = (isOpen: boolean) => {
      clearTimeout(timer);
      resolve(isOpen);
    };
    child.once('error', () => end(false));
    child.once('exit', (code) => end(code === 0));
    child.unref();
  });
}
