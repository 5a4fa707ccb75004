// The file of --admission-control-config-file, as kube-apiserver has it: an AdmissionConfiguration with a configuration for each plugin,
// or the name of another file.
import { readFile } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { UsageError } from '../../flags/config.js';
import { children, text } from '../../kinds/validation/field-accessors.js';
import { checkFields, struct, texts } from '../../apimachinery/config-file.js';
import { isJsonObject, type JsonObject } from '../../apimachinery/kube-object.js';
import { decodeText } from '../../apimachinery/text-encoding.js';
import { parseYamlDocument } from '../../apimachinery/yaml/yaml.js';

const versions = ['apiserver.config.k8s.io/v1', 'apiserver.k8s.io/v1alpha1'];

const shape = struct('AdmissionConfiguration', {
  plugins: {
    list: struct('AdmissionPluginConfiguration', {
      ...texts('name', 'path'),
      configuration: 'any',
    }),
  },
});

/** What can be configured here. Of others one would expect something that does not happen. */
const configurable = [
  'EventRateLimit',
  'ImagePolicyWebhook',
  'MutatingAdmissionWebhook',
  'PodNodeSelector',
  'PodSecurity',
  'PodTolerationRestriction',
  'ResourceQuota',
  'ValidatingAdmissionWebhook',
];

/** Files of before there was an AdmissionConfiguration hold that of one plugin, and this field. */
const oldForms: Readonly<Record<string, string>> = {
  imagePolicy: 'ImagePolicyWebhook',
  podNodeSelectorPluginConfig: 'PodNodeSelector',
};

/** Throws UsageError. */
export async function readPluginConfigurations(
  path: string,
): Promise<ReadonlyMap<string, JsonObject>> {
  try {
    return await read(path);
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    throw new UsageError(`--admission-control-config-file ${path}: ${why}`);
  }
}

/** What the file says of one plugin cannot be used. */
export function wrongConfiguration(plugin: string, error: unknown): UsageError {
  const why = error instanceof Error ? error.message : String(error);
  return new UsageError(`--admission-control-config-file: ${plugin}: ${why}`);
}

async function read(path: string): Promise<ReadonlyMap<string, JsonObject>> {
  const file = await readYaml(path);
  const old = Object.entries(oldForms).filter(([field]) => file[field] !== undefined);
  if (file['kind'] === undefined && old.length > 0)
    return new Map(old.map(([, name]) => [name, file]));
  if (
    file['kind'] !== 'AdmissionConfiguration' ||
    !versions.some((each) => each === file['apiVersion'])
  )
    throw new Error(`expected an AdmissionConfiguration of ${versions.join(', ')}`);
  checkFields(file, shape);
  const found = new Map<string, JsonObject>();
  for (const plugin of children(file, 'plugins')) {
    const name = text(plugin, 'name');
    const { configuration } = plugin;
    if (!configurable.includes(name))
      throw new Error(
        `a configuration of ${JSON.stringify(name)} is not implemented; there are ${configurable.join(', ')}`,
      );
    const other = text(plugin, 'path');
    if (isJsonObject(configuration)) found.set(name, configuration);
    else if (other !== '') found.set(name, await readYaml(resolve(dirname(path), other)));
  }
  return found;
}

async function readYaml(path: string): Promise<JsonObject> {
  const document = parseYamlDocument(decodeText(await readFile(path)));
  if (!isJsonObject(document)) throw new Error(`there is no object in ${path}`);
  return document;
}
