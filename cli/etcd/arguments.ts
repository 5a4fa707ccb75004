// Reads flags as etcd does: from `-name` or `--name`, from ETCD_NAME variables, or from a YAML file
// that replaces both. Command line and file are normalized to `--name` arguments for one parser.
import { maxSettingsBytes, readInputFile } from '../../runtime/files/read-input.ts';
import { UsageError, envVariableName, withUsageError } from '../../runtime/options/flag-parser.ts';
import {
  isJsonObject,
  type Json,
  type JsonObject,
} from '../../apiserver/apimachinery/kube-object.ts';
import { decodeText } from '../../apiserver/apimachinery/text-encoding.ts';
import { parseYamlDocument } from '../../apiserver/apimachinery/yaml/yaml.ts';
import { currentName } from './unsupported-flags.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

export const envPrefix = 'ETCD_';

/**
 * Accepts one or two dashes, as Go's flag package does, and maps etcd 3.5 names to current ones.
 */
export function normalizeArgs(argv: readonly string[]): string[] {
  return argv.map((arg) => {
    const [, name, valueSuffix = ''] = /^--?([a-z][a-z0-9-]*)(=.*)?$/s.exec(arg) ?? [];
    return name === undefined ? arg : `--${currentName(name)}${valueSuffix}`;
  });
}

/** Variables that etcd recognizes but that set no flag. CI jobs often export ETCD_VERSION. */
const specialVariables = new Set(['ETCD_UNSUPPORTED_ARCH', 'ETCD_VERSION']);

/** Returns the non-empty ETCD_* variables under their current names. */
export function etcdVariables(env: Environment): Record<string, string> {
  const variables: Record<string, string> = {};
  for (const [variable, text] of Object.entries(env)) {
    if (!variable.startsWith(envPrefix) || text === undefined || text === '') continue;
    if (specialVariables.has(variable)) continue;
    const name = variable.slice(envPrefix.length).toLowerCase().replaceAll('_', '-');
    variables[envVariableName(currentName(name), envPrefix)] = text;
  }
  return variables;
}

/** Returns the ETCD_* variables that match no flag. */
export function unknownVariables(env: Environment, flags: readonly string[]): string[] {
  const known = new Set(flags.map((name) => envVariableName(name, envPrefix)));
  return Object.keys(etcdVariables(env)).filter((variable) => !known.has(variable));
}

/** Maps the keys of the config file's nested sections to flag names. */
const sectionFlagNames: Readonly<Record<string, (key: string) => string>> = {
  'client-transport-security': (key) =>
    ({ 'allowed-hostname': 'client-cert-allowed-hostname' })[key] ?? key,
  'peer-transport-security': (key) =>
    ({
      'allowed-cn': 'peer-cert-allowed-cn',
      'allowed-hostname': 'peer-cert-allowed-hostname',
    })[key] ?? `peer-${key}`,
};

/**
 * Converts a config file to command line arguments. As in etcd, a numeric duration is in
 * nanoseconds, and keys that are not flags are ignored. Those keys are returned in `unknown`.
 */
export function readConfigFileArgs(
  path: string,
  flags: {
    readonly isKnown: (name: string) => boolean;
    readonly isDuration: (name: string) => boolean;
  },
): { readonly args: readonly string[]; readonly unknown: readonly string[] } {
  const args: string[] = [];
  const unknown: string[] = [];
  const add = (key: string, value: Json | undefined): void => {
    const name = currentName(key);
    if (value === null || value === undefined) return;
    if (!flags.isKnown(name)) unknown.push(key);
    else args.push(`--${name}=${formatFlagValue(name, value, flags.isDuration(name))}`);
  };
  for (const [key, value] of Object.entries(readYaml(path))) {
    const nameOf = Object.hasOwn(sectionFlagNames, key) ? sectionFlagNames[key] : undefined;
    if (nameOf === undefined) add(key, value);
    else if (isJsonObject(value)) {
      for (const [sectionKey, text] of Object.entries(value)) add(nameOf(sectionKey), text);
    } else if (value !== null && value !== undefined)
      throw new UsageError(`${path}: ${key} must be a mapping`);
  }
  return { args, unknown };
}

function formatFlagValue(name: string, value: Json, isDuration: boolean): string {
  if (Array.isArray(value)) return value.map(String).join(',');
  if (typeof value === 'number') return isDuration ? `${value}ns` : String(value);
  if (typeof value === 'string' || typeof value === 'boolean') return String(value);
  throw new UsageError(`--config-file: ${name} must be a single value`);
}

function readYaml(path: string): JsonObject {
  const text = withUsageError('--config-file', () =>
    decodeText(readInputFile(path, maxSettingsBytes)),
  );
  return withUsageError(`--config-file ${path}`, () => {
    const document = parseYamlDocument(text) ?? {};
    if (!isJsonObject(document)) throw new Error('expected a mapping');
    return document;
  });
}
