// Loads --authorization-config, and replaces the authorizers whenever the file changes and is
// valid.
import { createHash } from 'node:crypto';
import type {
  UnionAuthorizer,
  NamedAuthorizer,
} from '../../../apiserver/auth/authorization/union-authorizer.js';
import { metric, type MetricFamily } from '../../../runtime/metrics/metrics.js';
import { watchFiles, readFiles, type FileWatchOptions } from '../file-watcher.js';
import {
  parseAuthorizationConfiguration,
  type AuthorizerSpec,
} from './authorization-configuration.js';
import { ReloadMetrics } from './reload-metrics.js';

const flag = 'authorization-config';

/** Returns a function that collects the reload metrics. Rejects if the initial file is invalid. */
export async function watchAuthorizationConfig(
  path: string,
  createAuthorizers: (specs: readonly AuthorizerSpec[]) => Promise<readonly NamedAuthorizer[]>,
  authorizer: UnionAuthorizer,
  deps: Pick<FileWatchOptions<unknown>, 'clock' | 'log' | 'signal'>,
): Promise<() => readonly MetricFamily[]> {
  const paths = [path];
  const read = async ([source = '']: readonly string[]) => ({
    source,
    modes: await createAuthorizers(await parseAuthorizationConfiguration(source)),
  });
  const initialContents = await readFiles(paths);
  const initial = await read(initialContents);
  authorizer.replace(initial.modes);
  const reloads = new ReloadMetrics('authorization', deps.clock);
  let { source: currentSource } = initial;
  const watchOptions = {
    ...deps,
    paths,
    flag,
    read: (contents: readonly string[]) =>
      read(contents).catch((error: unknown) => {
        reloads.count('failure');
        throw error;
      }),
    onChange: ({ source, modes }: typeof initial): void => {
      reloads.count('success');
      currentSource = source;
      authorizer.replace(modes);
    },
  };
  void watchFiles(watchOptions, initialContents);
  return () => [...reloads.families(), configInfoMetric(currentSource)];
}

const configInfoMetric = (source: string): MetricFamily =>
  metric(
    'gauge',
    'apiserver_authorization_config_controller_last_config_info',
    'Hash of the authorization configuration in use.',
    1,
    { hash: `sha256:${createHash('sha256').update(source).digest('hex')}` },
  );
