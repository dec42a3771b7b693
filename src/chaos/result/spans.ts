/** Cuts spans of time. Pure. */
import type { Span } from './result.ts';

/** Returns the parts of the spans that lie within `window`. A span that only touches the window becomes a moment. */
export function within(spans: readonly Span[], window: Span): readonly Span[] {
  return spans
    .map(({ fromMs, toMs }) => ({ fromMs: Math.max(fromMs, window.fromMs), toMs: Math.min(toMs, window.toMs) }))
    .filter(({ fromMs, toMs }) => fromMs <= toMs);
}

/** Returns the parts of the spans that no hole covers. */
export function without(spans: readonly Span[], holes: readonly Span[]): readonly Span[] {
  return holes.reduce((rest, hole) => rest.flatMap((span) => outside(span, hole)), spans);
}

function outside(span: Span, hole: Span): readonly Span[] {
  if (span.toMs < hole.fromMs || hole.toMs < span.fromMs) return [span];
  const parts = [
    { fromMs: span.fromMs, toMs: hole.fromMs },
    { fromMs: hole.toMs, toMs: span.toMs },
  ];
  return parts.filter(({ fromMs, toMs }) => fromMs < toMs);
}
