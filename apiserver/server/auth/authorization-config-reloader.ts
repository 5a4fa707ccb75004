// Loads --authorization-config, and replaces the authorizers whenever the file changes and is
// valid.
import { createHash } from 'node:crypto';
import type { Authorizers, NamedMode } from '../../auth/authorization/union-authorizer.js';
import { metric, type MetricFamily } from '../../../store/index.js';
import { followFiles, readFiles, type FollowedFiles } from '../file-watcher.js';
import { authorizersIn, type AuthorizerChoice } from './authorization-configuration.js';
import { Reloads } from './reload-metrics.js';

const flag = 'authorization-config';

/** Returns a function that collects the reload metrics. Rejects if the initial file is invalid. */
export async function followAuthorizers(
  path: string,
  open: (choices: readonly AuthorizerChoice[]) => Promise<readonly NamedMode[]>,
  authorizer: Authorizers,
  ground: Pick<FollowedFiles<unknown>, 'clock' | 'log' | 'signal'>,
): Promise<() => readonly MetricFamily[]> {
  const paths = [path];
  const read = async ([source = '']: readonly string[]) => ({
    source,
    modes: await open(await authorizersIn(source)),
  });
  const known = await readFiles(paths);
  const first = await read(known);
  authorizer.replace(first.modes);
  const reloads = new Reloads('authorization', ground.clock);
  let { source: last } = first;
  const followed = {
    ...{ ...ground, paths, flag },
    read: (contents: readonly string[]) =>
      read(contents).catch((error: unknown) => {
        reloads.count('failure');
        throw error;
      }),
    changed: ({ source, modes }: typeof first): void => {
      reloads.count('success');
      last = source;
      authorizer.replace(modes);
    },
  };
  void followFiles(followed, known);
  return () => [...reloads.families(), infoOf(last)];
}

const infoOf = (source: string): MetricFamily =>
  metric(
    'gauge',
    'apiserver_authorization_config_controller_last_config_info',
    'Hash of the authorization configuration in use.',
    1,
    { hash: `sha256:${createHash('sha256').update(source).digest('hex')}` },
  );
