// frontdesk apply: server-side apply of manifests. One that fails does not keep the others from being tried.
import { ApiClient } from './api-client.js';
import { parseClientArguments, type ClientArguments } from './client-flags.js';
import { dryRunSuffixes, loadManifests, nameOf, namespaceOf, reportError } from './manifests.js';
import { stringifyJson } from '../apiserver/object/json.js';
import type { KubeObject } from '../apiserver/object/kube-object.js';
import { pathOf, ResourceNames, shownName } from './resource-names.js';
import { UsageError } from '../apiserver/flags/config.js';

export async function apply(argv: readonly string[]): Promise<number> {
  const { flags, words } = parseClientArguments('apply', argv);
  if (words.length > 0)
    throw new UsageError(`name the manifests with -f: apply -f ${words.join(' ')}`);
  const { manifests, errors } = await loadManifests(flags);
  for (const error of errors) reportError(error);
  const client = await ApiClient.open(flags.kubeconfig);
  const names = new ResourceNames(client);
  let failures = errors.length;
  for (const { object: manifest, source } of manifests) {
    try {
      process.stdout.write(`${await applyOne(client, names, manifest, flags)}\n`);
    } catch (error) {
      failures++;
      reportError(error, source);
    }
  }
  client.close();
  return failures === 0 ? 0 : 1;
}

async function applyOne(
  client: ApiClient,
  names: ResourceNames,
  manifest: KubeObject,
  flags: ClientArguments['flags'],
): Promise<string> {
  const name = nameOf(manifest);
  const resource = await names.ofKind(manifest.apiVersion, manifest.kind);
  const place = namespaceOf(manifest, resource, {
    flag: flags.namespace,
    context: client.namespace,
  });
  const query = new URLSearchParams({
    fieldManager: flags['field-manager'] ?? 'frontdesk',
    force: String(flags['force-conflicts'] ?? false),
  });
  const { 'dry-run': dryRun = 'none' } = flags;
  if (dryRun !== 'none') query.set('dryRun', 'All');
  const { code, warnings } = await client.send({
    method: 'PATCH',
    path: `${pathOf(resource, place, name)}?${query.toString()}`,
    contentType: 'application/apply-patch+yaml',
    body: stringifyJson(manifest),
  });
  for (const warning of warnings) process.stderr.write(`Warning: ${warning}\n`);
  return `${shownName(resource, name)} ${code === 201 ? 'created' : 'applied'}${dryRunSuffixes[dryRun]}`;
}
