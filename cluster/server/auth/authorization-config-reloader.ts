// Loads --authorization-config, and replaces the authorizers whenever that file or one of its
// webhooks' files changes and is valid.
import { createHash } from 'node:crypto';
import type { ReadText } from '../../../apiserver/apimachinery/settings-text.ts';
import { metric, type MetricFamily } from '../../../runtime/metrics/metrics.ts';
import { loadAndWatch, type ReloadDeps } from '../file-watcher.ts';
import {
  parseAuthorizationConfiguration,
  type AuthorizerSpec,
} from './authorization-configuration.ts';
import { ReloadMetrics } from './reload-metrics.ts';

/** Returns a function that collects the reload metrics. Rejects if the initial file is invalid. */
export async function watchAuthorizationConfig(
  path: string,
  useAuthorizers: (specs: readonly AuthorizerSpec[]) => Promise<void>,
  deps: ReloadDeps,
): Promise<() => readonly MetricFamily[]> {
  const reloads = new ReloadMetrics('authorization', deps.clock);
  const load = async (read: ReadText): Promise<string> => {
    try {
      const source = await read(path);
      await useAuthorizers(await parseAuthorizationConfiguration(source, read));
      return source;
    } catch (error) {
      reloads.count('failure');
      throw error;
    }
  };
  const onChange = (): void => {
    reloads.count('success');
  };
  const source = await loadAndWatch({ flag: 'authorization-config', load, onChange }, deps);
  return () => [...reloads.families(), configInfoMetric(source())];
}

const configInfoMetric = (source: string): MetricFamily =>
  metric(
    'gauge',
    'apiserver_authorization_config_controller_last_config_info',
    'Hash of the authorization configuration in use.',
    1,
    { hash: `sha256:${createHash('sha256').update(source).digest('hex')}` },
  );
