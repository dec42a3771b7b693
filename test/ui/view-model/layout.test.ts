import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type Layout, layoutOf, type SectionName, sectionAt, viewNames } from '../../../src/ui/view-model/layout.ts';

const three = { processes: 3, members: 3 };

function heightOf(layout: Layout, name: SectionName): number {
  return layout.sections.find((one) => one.name === name)?.rect.height ?? 0;
}

describe('the layout', () => {
  it.each([
    [80, 24],
    [60, 15],
    [200, 60],
    [20, 8],
    [10, 3],
  ])('at %ix%i shows a member and a log line at least', (width, height) => {
    const layout = layoutOf({ width, height }, 'overview', null, three);
    expect(heightOf(layout, 'members')).toBeGreaterThanOrEqual(2);
    expect(heightOf(layout, 'logs')).toBeGreaterThanOrEqual(2);
  });

  it('shows all members of three at 60x15, and leaves two lines of the log', () => {
    const layout = layoutOf({ width: 60, height: 15 }, 'overview', null, three);
    expect(heightOf(layout, 'members')).toBe(5);
    expect(heightOf(layout, 'logs')).toBeGreaterThanOrEqual(3);
  });

  it('shows all members beside the tour on a low screen, rather than logs', () => {
    const layout = layoutOf({ width: 60, height: 15 }, 'overview', null, three, 8);
    expect(layout.sections).toEqual([{ name: 'members', rect: { row: 8, column: 0, width: 60, height: 5 } }]);
    const higher = layoutOf({ width: 80, height: 24 }, 'overview', null, three, 8);
    expect(higher.sections.map((one) => one.name)).toEqual(['members', 'timeline', 'logs']);
  });

  it('tells more of what happened where there is room for it', () => {
    const height = (rows: number) =>
      heightOf(layoutOf({ width: 200, height: rows }, 'overview', null, three), 'timeline');
    expect(height(24)).toBe(9);
    expect(height(60)).toBe(23);
    expect(height(200)).toBe(23);
  });

  it('puts links beside the timeline where there is room', () => {
    const names = (width: number) =>
      layoutOf({ width, height: 40 }, 'overview', null, three).sections.map((one) => one.name);
    expect(names(200)).toEqual(['members', 'timeline', 'links', 'logs']);
    expect(names(100)).toEqual(['members', 'timeline', 'logs']);
  });

  it('has no timeline where nothing is an etcd', () => {
    const layout = layoutOf({ width: 80, height: 24 }, 'overview', null, { processes: 2, members: 0 });
    expect(layout.sections.map((one) => one.name)).toEqual(['members', 'logs']);
  });

  it('gives all the room to a part that is zoomed', () => {
    const layout = layoutOf({ width: 80, height: 24 }, 'overview', 'timeline', three);
    expect(layout.sections).toEqual([{ name: 'timeline', rect: { row: 1, column: 0, width: 80, height: 21 } }]);
  });

  it('covers every row once, at any size, for any number of processes, with and without a tour', async () => {
    const size = fc.record({ width: fc.integer({ min: 1, max: 300 }), height: fc.integer({ min: 1, max: 100 }) });
    const contents = fc.record({ processes: fc.nat(200), members: fc.nat(9) });
    await fc.assert(
      fc.property(
        size,
        fc.constantFrom(...viewNames),
        contents,
        fc.constantFrom(0, 8),
        (screen, view, given, panelRows) => {
          const { processes, members } = given;
          const counts = { processes: Math.max(processes, members), members };
          const layout = layoutOf(screen, view, null, counts, panelRows);
          const first = 1 + layout.panel.height;
          for (const { rect } of layout.sections) {
            expect(rect.height).toBeGreaterThanOrEqual(2);
            expect(rect.width).toBeGreaterThanOrEqual(1);
            expect(rect.column + rect.width).toBeLessThanOrEqual(layout.width);
          }
          for (let row = first; row < layout.height - 2; row++) expect(sectionAt(layout, row, 0)).not.toBeNull();
          const left = layout.sections.filter((one) => one.rect.column === 0);
          expect(left.reduce((sum, one) => sum + one.rect.height, 0)).toBe(layout.height - 2 - first);
        },
      ),
    );
  });
});
