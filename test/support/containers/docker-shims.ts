/** Removes the folder of Docker's shims from a printed PATH. A process gets that folder only if Docker is installed. */
export function withoutDockerShims(text: string): string {
  return text.replace(/[^\s:]*clusterctl-shims-[^:]*:/g, '');
}
