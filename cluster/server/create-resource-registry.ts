// Builds the registry of built-in resources, and decides from the release and --runtime-config which
// of them are served.
import { apiVersionOf } from '../../apiserver/apimachinery/kube-object.ts';
import { customResourceDefinition } from '../../apiserver/crd/crd-strategy.ts';
import { builtInKinds } from '../../apiserver/kinds/built-in-kinds.ts';
import { builtInResources, listBuiltInKinds } from '../../apiserver/kinds/built-in-resources.ts';
import { ResourceRegistry } from '../../apiserver/kinds/resource-registry.ts';
import type { Resource } from '../../apiserver/kinds/resource.ts';
import type { Release } from '../../apiserver/releases/release.ts';
import { UsageError, type Config } from '../flags/config.ts';
import { lastBooleanSetting } from '../flags/feature-gates.ts';
import {
  enablesLevel,
  isResourceEnabled,
  isUnstableKey,
  stableVersions,
  versionOfKey,
} from '../flags/runtime-config.ts';
import type { Log } from './logger.ts';

const versionOf = ({ group, version }: Pick<Resource, 'group' | 'version'>): string =>
  apiVersionOf(group, version);

/** @throws UsageError if a key of --runtime-config cannot have its effect. */
export function createResourceRegistry(config: Config): ResourceRegistry {
  const { release, runtimeConfig } = config;
  const kinds = builtInKinds({ ...config, customResourceDefinition });
  const resources = builtInResources(kinds).map((resource) =>
    withSubresourcesOf(release, resource),
  );
  for (const item of runtimeConfig) checkKey(item.split('=')[0] ?? '', resources, config);
  return new ResourceRegistry(
    resources,
    (resource) =>
      release.serves(versionOf(resource), resource.kind) &&
      isResourceEnabled(runtimeConfig, versionOf(resource), resource.plural),
  );
}

function withSubresourcesOf(release: Release, resource: Resource): Resource {
  const all = Object.entries(resource.subresources);
  const served = all.filter(([name]) => release.serves(versionOf(resource), resource.kind, name));
  return served.length === all.length
    ? resource
    : { ...resource, subresources: Object.fromEntries(served) };
}

function checkKey(key: string, resources: readonly Resource[], config: Config): void {
  if (!stableVersions.has(versionOfKey(key))) return;
  const { release, runtimeConfig } = config;
  const isEnabled = lastBooleanSetting(key, runtimeConfig) === true;
  const named = resources.filter((it) =>
    [versionOf(it), `${versionOf(it)}/${it.plural}`].includes(key),
  );
  if (named.length === 0 && !isEnabled)
    throw new UsageError(`--runtime-config: ${key} is not a resource`);
  // A single resource that is not served gets only the warning of `warnOfUnservedVersions`.
  if (!isEnabled || key !== versionOfKey(key)) return;
  if (named.length > 0 && !named.some((it) => release.serves(versionOf(it), it.kind)))
    throw new UsageError(`--runtime-config: Kubernetes ${release.name} does not serve ${key}`);
}

/** Lists the resources, and the alpha and beta versions, that --runtime-config asks for in vain. */
export function warnOfUnservedVersions(
  { runtimeConfig }: Config,
  { served }: ResourceRegistry,
  log: Log,
): void {
  const servedKeys = served.all().flatMap((it) => [versionOf(it), `${versionOf(it)}/${it.plural}`]);
  for (const [key = ''] of runtimeConfig.map((item) => item.split('='))) {
    const isResource = stableVersions.has(versionOfKey(key)) && key !== versionOfKey(key);
    // A request for what is missing gets a 404, so a warning is enough.
    const mayBeMissing = isResource || isUnstableKey(key);
    if (
      mayBeMissing &&
      lastBooleanSetting(key, runtimeConfig) === true &&
      !servedKeys.includes(key)
    )
      log('API versions of --runtime-config are not served', { versions: key });
  }
  const levels = ['alpha', 'beta'].filter((level) => enablesLevel(runtimeConfig, level));
  if (levels.length === 0) return;
  const unserved = listBuiltInKinds()
    .filter(({ version }) => levels.some((level) => version.includes(level)))
    .filter(({ group, version }) => served.version(group, version).length === 0);
  const versions = [...new Set(unserved.map(versionOf))].sort().join(', ');
  log('API versions of --runtime-config are not served', { versions });
}
