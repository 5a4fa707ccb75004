// frontdesk apply. As in kubectl, an object that fails does not stop the others.
import { ApiClient } from '../../cluster/client/api-client.js';
import { Applier } from '../../cluster/client/applier.js';
import { loadManifests, reportError, sourceOfError } from '../../cluster/client/manifests.js';
import { UsageError } from '../../cluster/flags/config.js';
import { parseClientArguments } from '../client/flags.js';
import { useKubectlError } from '../client/kubectl-advice.js';

export async function apply(argv: readonly string[]): Promise<number> {
  const { flags, positionals } = parseClientArguments('apply', argv);
  if (/^(?:edit|set|view)-last-applied$/.test(positionals[0] ?? ''))
    throw useKubectlError('apply has no subcommands', argv);
  if (positionals.length > 0) {
    const files = flags.filename === undefined ? positionals : [flags.filename, ...positionals];
    throw new UsageError(`name the manifests with -f: apply -f ${files.join(' -f ')}`);
  }
  if (flags['server-side'] === false && flags['force-conflicts'] === true)
    throw new UsageError('--force-conflicts only works with --server-side');
  const { manifests, errors } = await loadManifests(flags);
  for (const error of errors) reportError(error);
  let exitCode = errors.length === 0 ? 0 : 1;
  const client = await ApiClient.open(flags.kubeconfig, flags);
  const applier = new Applier(client, {
    namespace: flags.namespace,
    dryRun: flags['dry-run'],
    validate: flags.validate,
    serverSide: flags['server-side'],
    forceConflicts: flags['force-conflicts'],
    fieldManager: flags['field-manager'],
    onWarning: (text) => process.stderr.write(`Warning: ${text}\n`),
  });
  for (const manifest of manifests) {
    try {
      process.stdout.write(`${await applier.apply(manifest.object)}\n`);
    } catch (error) {
      reportError(error, sourceOfError(error, manifest));
      exitCode = 1;
    }
  }
  client.close();
  return exitCode;
}
