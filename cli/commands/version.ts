// `frontdesk version` prints the package version, the Kubernetes API version and the commit.
import { readFileSync } from 'node:fs';
import { defaultRelease } from '../../apiserver/releases/release.ts';
import { bundlePath, packageVersion } from '../../apiserver/paths.ts';

export function version(): Promise<number> {
  const commit = readFileSync(bundlePath('commit.txt'), 'utf8');
  process.stdout.write(
    `frontdesk ${packageVersion()}\nKubernetes API v${defaultRelease.name}.0\nCommit ${commit}\n`,
  );
  return Promise.resolve(0);
}
