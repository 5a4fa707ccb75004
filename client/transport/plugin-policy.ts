// Applies the credential plugin policy of the user's kuberc file. See "Kubectl user preferences
// (kuberc)" in the Kubernetes documentation.
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { getString } from '../../apiserver/apimachinery/field-accessors.ts';
import { isJsonObject, type JsonObject } from '../../apiserver/apimachinery/kube-object.ts';
import { readDocuments } from '../../apiserver/apimachinery/manifest-reader.ts';
import { findProgram } from '../../runtime/process/programs.ts';
import { errorMessage } from '../../runtime/text/error-message.ts';

/**
 * Returns the program to run for a plugin's command. Under an allowlist, that is the path that was
 * checked, because the kubeconfig can give the plugin another PATH.
 *
 * @throws Error if the policy forbids the plugin, or cannot be read.
 */
export async function applyPluginPolicy(command: string): Promise<string> {
  const path = findKuberc();
  if (path === undefined) return command;
  try {
    return applyPreference(await readPreference(path), command);
  } catch (cause) {
    const message = `exec plugin: ${command} is not allowed by ${path}: ${errorMessage(cause)}`;
    throw new Error(message, { cause });
  }
}

function findKuberc(): string | undefined {
  const { KUBERC: named, KUBECTL_KUBERC: isEnabled } = process.env;
  if (named === 'off' || isEnabled?.toLowerCase() === 'false') return undefined;
  if (named) return named;
  const path = join(homedir(), '.kube', 'kuberc');
  return existsSync(path) ? path : undefined;
}

async function readPreference(path: string): Promise<JsonObject> {
  const documents = readDocuments(await readFile(path)).map(({ value }) => value);
  if (documents.every((document) => document === null)) return {};
  const preference = documents.filter(isJsonObject).find(({ kind }) => kind === 'Preference');
  if (preference === undefined) throw new Error('the file needs "kind: Preference"');
  return preference;
}

function applyPreference(preference: JsonObject, command: string): string {
  const policy = preference['credentialPluginPolicy'] ?? '';
  const allowlist = preference['credentialPluginAllowlist'] ?? null;
  if (policy === 'DenyAll') throw new Error('credentialPluginPolicy is DenyAll');
  if (policy === 'Allowlist')
    return findAllowed(Array.isArray(allowlist) ? allowlist.filter(isJsonObject) : [], command);
  if (policy !== '' && policy !== 'AllowAll')
    throw new Error('credentialPluginPolicy must be AllowAll, DenyAll or Allowlist');
  if (allowlist !== null)
    throw new Error('credentialPluginAllowlist needs credentialPluginPolicy: Allowlist');
  return command;
}

/** Both sides are looked up in PATH. As in kubectl, neither symbolic links nor globs are resolved. */
function findAllowed(allowlist: readonly JsonObject[], command: string): string {
  const program = findProgram(command);
  if (program === undefined) throw new Error('the executable was not found');
  // Kubernetes 1.36 renamed the field `name` to `command`.
  const allowed = allowlist.map((entry) => getString(entry, 'command') || getString(entry, 'name'));
  if (allowed.some((entry) => findProgram(entry) === program)) return program;
  throw new Error(`if you trust it, add "command: ${program}" to credentialPluginAllowlist`);
}
