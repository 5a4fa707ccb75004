// A project with a remote chart, for tests that need no server.
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { object } from '../objects.ts';
import { chart, enterRepository, writeFiles } from '../cases/test-repository.ts';

/** Nothing listens on this port. */
export const refusingRepository = 'http://127.0.0.1:1';

const sha256 = (content: string | Buffer) => createHash('sha256').update(content).digest('hex');

/** Puts version 1.0.0 of the chart in the directory `name` into the cache, as if it had been pulled. */
export function cacheChart(name: string, cache: string): void {
  execFileSync('helm', ['package', name, '--destination=..']);
  const archive = readFileSync(`../${name}-1.0.0.tgz`);
  const directory = `${cache}/${name}-${sha256(`${refusingRepository}/${name}`).slice(0, 16)}`;
  writeFiles({ [`${directory}/1.0.0.${sha256(archive)}.tgz`]: archive });
}

/** Returns the arguments of `frontdesk try` for an Application with the chart `shop` at 1.x. */
export function remoteChart({ isCached }: { isCached: boolean }): string[] {
  const source = { repoURL: refusingRepository, chart: 'shop', targetRevision: '1.x' };
  enterRepository({
    ...chart('shop'),
    'root.yaml': object('argoproj.io/v1alpha1', 'Application')('shop', { spec: { source } }),
  });
  if (isCached) cacheChart('shop', 'cache');
  return ['root.yaml', '--chart-cache=cache', '--phases=install'];
}
