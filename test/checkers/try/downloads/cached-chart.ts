// A project with a remote chart, for tests that need no server.
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { object } from '../objects.js';
import { chart, enterRepository, writeFiles } from '../repository/test-repository.js';

/** Nothing listens on this port. */
export const refusingRepository = 'http://127.0.0.1:1';

const sha256 = (content: string | Buffer) => createHash('sha256').update(content).digest('hex');

/** Returns the arguments of `frontdesk try` for an Application with the chart `shop` at 1.x. */
export function remoteChart({ isCached }: { isCached: boolean }): string[] {
  const source = { repoURL: refusingRepository, chart: 'shop', targetRevision: '1.x' };
  enterRepository({
    ...chart('shop'),
    'root.yaml': object('argoproj.io/v1alpha1', 'Application')('shop', { spec: { source } }),
  });
  if (isCached) {
    execFileSync('helm', ['package', 'shop']);
    const archive = readFileSync('shop-1.0.0.tgz');
    const directory = `cache/shop-${sha256(`${refusingRepository}/shop`).slice(0, 16)}`;
    writeFiles({ [`${directory}/1.0.0.${sha256(archive)}.tgz`]: archive });
  }
  return ['root.yaml', '--chart-cache=cache', '--phases=install'];
}
