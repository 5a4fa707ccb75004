// Selects and orders admission plugins according to --enable-admission-plugins and
// --disable-admission-plugins. Plugins that are off by default are loaded on demand.
import type { AdmissionPlugin } from '../../admission/chain.js';
import type {
  optionalPlugins,
  OptionalParts,
} from '../../admission/plugins/optional/optional-plugins.js';
import { readSettings } from '../../admission/plugins/pod-security/settings.js';
import { readLimited } from '../../admission/plugins/resource-quota/limited-resources.js';
import type { PluginSettings } from '../../admission/plugins/default-plugins.js';
import type { Config } from '../../flags/config.js';
import { pluginOrder } from '../../flags/admission-plugin-order.js';
import type { JsonObject } from '../../apimachinery/kube-object.js';
import { readPluginConfigurations, wrongConfiguration } from './config-file.js';
import { readPrograms, type AdmissionPrograms } from './webhook-credentials.js';

export interface AdmissionChoice {
  /** The contents of --admission-control-config-file, by plugin name. */
  readonly configurations: ReadonlyMap<string, JsonObject>;
  /** Undefined if no additional plugin is enabled. */
  readonly optional: typeof optionalPlugins | undefined;
  readonly programs: AdmissionPrograms;
}

export async function chooseAdmission({
  admissionPlugins: { enabled, configFile },
}: Config): Promise<AdmissionChoice> {
  const configurations =
    configFile === undefined
      ? new Map<string, JsonObject>()
      : await readPluginConfigurations(configFile);
  const { optionalPlugins: optional } =
    enabled.length === 0
      ? {}
      : await import('../../admission/plugins/optional/optional-plugins.js');
  const programs = configurations.size === 0 ? {} : await readPrograms(configurations);
  return { configurations, optional, programs };
}

/** @throws UsageError if a plugin's configuration is invalid. */
export const settingsOf = (
  { admissionPlugins: { tolerationSeconds } }: Config,
  choice: AdmissionChoice,
): PluginSettings => ({
  tolerationSeconds,
  podSecurity: configured(choice, 'PodSecurity', (given) => given && readSettings(given)),
  limited: configured(choice, 'ResourceQuota', (given) => given && readLimited(given)),
});

export interface ChosenPlugins {
  readonly plugins: readonly AdmissionPlugin[];
  /** Plugins that were requested but are not implemented. The caller logs them. */
  readonly missing: readonly string[];
}

/**
 * Combines the default plugins with the enabled ones, in kube-apiserver's order.
 * @throws UsageError if a plugin's configuration is invalid.
 */
export function chosenPlugins(
  usual: readonly AdmissionPlugin[],
  parts: OptionalParts,
  { admissionPlugins: { enabled, disabled } }: Config,
  choice: AdmissionChoice,
): ChosenPlugins {
  const asked = [...new Set(enabled)].flatMap((name) => {
    const make = choice.optional?.[name];
    return make ? [configured(choice, name, (given) => make(parts, given))] : [];
  });
  const all = [...usual, ...asked];
  return {
    plugins: all
      .filter(({ name }) => !disabled.includes(name))
      .sort((a, b) => pluginOrder.indexOf(a.name) - pluginOrder.indexOf(b.name)),
    missing: enabled.filter((name) => all.every((plugin) => plugin.name !== name)),
  };
}

function configured<T>(
  { configurations }: AdmissionChoice,
  name: string,
  make: (configuration: JsonObject | undefined) => T,
): T {
  try {
    return make(configurations.get(name));
  } catch (error) {
    throw wrongConfiguration(name, error);
  }
}
