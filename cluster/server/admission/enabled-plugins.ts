// Selects and orders admission plugins according to --enable-admission-plugins and
// --disable-admission-plugins. Plugins that are off by default are loaded on demand.
import type { AdmissionPlugin } from '../../../apiserver/admission/chain.ts';
import type {
  optionalPlugins,
  OptionalPluginDeps,
} from '../../../apiserver/admission/plugins/optional/optional-plugins.ts';
import { parsePodSecurityConfiguration } from '../../../apiserver/admission/plugins/pod-security/settings.ts';
import { parseLimitedResources } from '../../../apiserver/admission/plugins/resource-quota/limited-resources.ts';
import type { PluginOptions } from '../../../apiserver/admission/plugins/default-plugins.ts';
import type { Config } from '../../flags/config.ts';
import { pluginOrder } from '../../flags/admission-plugin-order.ts';
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import type { ReloadDeps } from '../file-watcher.ts';
import { readPluginConfigurations, invalidPluginConfiguration } from './config-file.ts';
import { readAdmissionWebhookConfig, type AdmissionWebhookConfig } from './webhook-credentials.ts';

export interface AdmissionSetup {
  /** The contents of --admission-control-config-file, by plugin name. */
  readonly configurations: ReadonlyMap<string, JsonObject>;
  /** Undefined if no additional plugin is enabled. */
  readonly optional: typeof optionalPlugins | undefined;
  readonly webhookConfig: AdmissionWebhookConfig;
}

export async function loadAdmissionSetup(
  { admissionPlugins: { enabled, configFile } }: Config,
  deps: ReloadDeps,
): Promise<AdmissionSetup> {
  const configurations =
    configFile === undefined
      ? new Map<string, JsonObject>()
      : await readPluginConfigurations(configFile);
  const { optionalPlugins: optional } =
    enabled.length === 0
      ? {}
      : await import('../../../apiserver/admission/plugins/optional/optional-plugins.ts');
  const webhookConfig =
    configurations.size === 0 ? {} : await readAdmissionWebhookConfig(configurations, deps);
  return { configurations, optional, webhookConfig };
}

/** @throws UsageError if a plugin's configuration is invalid. */
export const readPluginSettings = (
  { admissionPlugins: { tolerationSeconds } }: Config,
  setup: AdmissionSetup,
): PluginOptions => ({
  tolerationSeconds,
  podSecurity: withPluginConfiguration(
    setup,
    'PodSecurity',
    (configuration) => configuration && parsePodSecurityConfiguration(configuration),
  ),
  limited: withPluginConfiguration(
    setup,
    'ResourceQuota',
    (configuration) => configuration && parseLimitedResources(configuration),
  ),
});

export interface PluginSelection {
  readonly plugins: readonly AdmissionPlugin[];
  /** Plugins that were requested but are not implemented. The caller logs them. */
  readonly missing: readonly string[];
}

/**
 * Combines the default plugins with the enabled ones, in kube-apiserver's order.
 * @throws UsageError if a plugin's configuration is invalid.
 */
export function selectPlugins(
  defaults: readonly AdmissionPlugin[],
  deps: OptionalPluginDeps,
  { admissionPlugins: { enabled, disabled } }: Config,
  setup: AdmissionSetup,
): PluginSelection {
  const requested = [...new Set(enabled)].flatMap((name) => {
    const createPlugin = setup.optional?.[name];
    return createPlugin
      ? [withPluginConfiguration(setup, name, (configuration) => createPlugin(deps, configuration))]
      : [];
  });
  const plugins = [...defaults, ...requested];
  return {
    plugins: plugins
      .filter(({ name }) => !disabled.includes(name))
      .sort((a, b) => pluginOrder.indexOf(a.name) - pluginOrder.indexOf(b.name)),
    missing: enabled.filter((name) => plugins.every((plugin) => plugin.name !== name)),
  };
}

function withPluginConfiguration<T>(
  { configurations }: AdmissionSetup,
  name: string,
  create: (configuration: JsonObject | undefined) => T,
): T {
  try {
    return create(configurations.get(name));
  } catch (error) {
    throw invalidPluginConfiguration(name, error);
  }
}
