/** The build bundles this file separately, because code that comes from V8's cache cannot import ES modules. */
export function loadDashboard(): Promise<typeof import('../../ui/open.ts')> {
  return import('../../ui/open.ts');
}
