// Reads --admission-control-config-file. As in kube-apiserver, it is an AdmissionConfiguration in
// which each plugin has an inline configuration or the path of another file.
import { dirname, resolve } from 'node:path';
import { errorMessage } from '../../../runtime/text/error-message.ts';
import { UsageError } from '../../flags/config.ts';
import { getObjects, getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import { checkFields, struct, stringFields } from '../../../apiserver/apimachinery/config-file.ts';
import { isJsonObject, type JsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { readSettingsText } from '../../../apiserver/apimachinery/settings-text.ts';
import { parseYamlDocument } from '../../../apiserver/apimachinery/yaml/yaml.ts';
import { rethrowAsUsageError } from '../../../runtime/options/flag-parser.ts';

const versions = ['apiserver.config.k8s.io/v1', 'apiserver.k8s.io/v1alpha1'];

const shape = struct('AdmissionConfiguration', {
  plugins: {
    list: struct('AdmissionPluginConfiguration', {
      ...stringFields('name', 'path'),
      configuration: 'any',
    }),
  },
});

/**
 * The plugins that accept a configuration. One for any other plugin would be ignored, so it is
 * rejected.
 */
const configurablePlugins = [
  'EventRateLimit',
  'ImagePolicyWebhook',
  'MutatingAdmissionWebhook',
  'PodNodeSelector',
  'PodSecurity',
  'PodTolerationRestriction',
  'ResourceQuota',
  'ValidatingAdmissionWebhook',
];

/** Legacy files predate AdmissionConfiguration. Their top-level field identifies the plugin. */
const legacyFields: Readonly<Record<string, string>> = {
  imagePolicy: 'ImagePolicyWebhook',
  podNodeSelectorPluginConfig: 'PodNodeSelector',
};

/** @throws UsageError if the file is unreadable or invalid. */
export const readPluginConfigurations = (path: string): Promise<ReadonlyMap<string, JsonObject>> =>
  readConfigurationFile(path).catch(rethrowAsUsageError(`--admission-control-config-file ${path}`));

export function invalidPluginConfiguration(plugin: string, error: unknown): UsageError {
  return new UsageError(`--admission-control-config-file: ${plugin}: ${errorMessage(error)}`);
}

async function readConfigurationFile(path: string): Promise<ReadonlyMap<string, JsonObject>> {
  const file = await readYaml(path);
  const legacyEntries = Object.entries(legacyFields).filter(([field]) => file[field] !== undefined);
  if (file['kind'] === undefined && legacyEntries.length > 0)
    return new Map(legacyEntries.map(([, name]) => [name, file]));
  if (
    file['kind'] !== 'AdmissionConfiguration' ||
    !versions.some((version) => version === file['apiVersion'])
  )
    throw new Error(`expected an AdmissionConfiguration of ${versions.join(', ')}`);
  checkFields(file, shape);
  const configurations = new Map<string, JsonObject>();
  for (const plugin of getObjects(file, 'plugins')) {
    const name = getString(plugin, 'name');
    const { configuration } = plugin;
    if (!configurablePlugins.includes(name))
      throw new Error(
        `a configuration of ${JSON.stringify(name)} is not implemented; configurable plugins: ${configurablePlugins.join(', ')}`,
      );
    const configPath = getString(plugin, 'path');
    if (isJsonObject(configuration)) configurations.set(name, configuration);
    else if (configPath !== '')
      configurations.set(name, await readYaml(resolve(dirname(path), configPath)));
  }
  return configurations;
}

async function readYaml(path: string): Promise<JsonObject> {
  const document = parseYamlDocument(await readSettingsText(path));
  if (!isJsonObject(document)) throw new Error(`there is no object in ${path}`);
  return document;
}
