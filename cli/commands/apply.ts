// frontdesk apply. As in kubectl, an object that fails does not stop the others.
import type { ApiClient } from '../../client/api-client.ts';
import { describeFailure } from '../../client/describe-failure.ts';
import type { ManifestSet } from '../../client/manifests/manifests.ts';
import { UsageError } from '../../runtime/options/flag-parser.ts';
import { parseClientArguments, type ClientArguments } from '../client/flags.ts';
import { KubectlOnlyError } from '../client/kubectl-only-error.ts';
import { connect, reportError, reportWarning, type ClientHost } from '../client/host.ts';
import { explainIncompleteInput } from '../client/incomplete-input.ts';
import type { PruneCandidate, Pruner } from '../client/pruner.ts';
import { readToApply, type ApplyInput } from '../client/read-to-apply.ts';
import { RecordingApplier, type AppliedManifest } from '../client/recording-applier.ts';
import type { Writer } from '../client/writer.ts';

type Flags = ClientArguments['flags'];

interface ApplyContext {
  readonly client: ApiClient;
  readonly flags: Flags;
  readonly host: ClientHost;
  /** Undefined without -o. */
  readonly printer: Writer | undefined;
}

export async function apply(argv: readonly string[], host: ClientHost): Promise<number> {
  const { flags, positionals } = parseClientArguments('apply', argv);
  if (/^(?:edit|set|view)-last-applied$/.test(positionals[0] ?? ''))
    throw new KubectlOnlyError('apply has no subcommands');
  if (positionals.length > 0) {
    const files = flags.filename === undefined ? positionals : [flags.filename, ...positionals];
    throw new UsageError(`name the manifests with -f: apply -f ${files.join(' -f ')}`);
  }
  checkFlags(flags, host);
  const printer = flags.output === undefined ? undefined : await loadPrinter(flags, host);
  let set: ApplyInput;
  try {
    set = await readToApply(flags, host);
  } catch (error) {
    if (flags.prune !== true) throw error;
    reportError(host, error);
    reportNotPruned(host, 'no objects were applied');
    return describeFailure(error).code;
  }
  for (const error of set.errors) reportError(host, error);
  const client = await connect(host, flags);
  try {
    const context = { client, flags, host, printer };
    const pruner = flags.prune === true ? await openPruner(context) : undefined;
    const applied = await applyAll(context, set.manifests);
    if (applied.length === set.manifests.length && set.errors.length === 0)
      return pruner === undefined ? 0 : await pruneAll(context, pruner, set, applied);
    reportFailures(context, set, applied.length);
    return 1;
  } finally {
    client.close();
  }
}

/** Rejects the combinations that kubectl rejects. */
function checkFlags(flags: Flags, host: ClientHost): void {
  const { force = false, prune = false, all = false, selector } = flags;
  const clientSideFlag = force ? '--force' : prune ? '--prune' : undefined;
  if (clientSideFlag !== undefined && flags['server-side'] === true)
    throw new UsageError(`${clientSideFlag} cannot be used with --server-side`);
  if (serverSideOf(flags) === false && flags['force-conflicts'] === true)
    throw new UsageError('--force-conflicts only works with --server-side');
  if (force && prune) throw new UsageError('--force cannot be used with --prune');
  if (force && flags['dry-run'] === 'server')
    throw new UsageError('--dry-run=server cannot be used with --force');
  if (all && selector !== undefined)
    throw new UsageError('cannot set --all and --selector at the same time');
  if (prune && !all && selector === undefined)
    throw new UsageError('--prune needs a selector (-l), or --all to consider every object');
  if (prune) return;
  // kubectl accepts these, so a script can switch --prune off and keep its other flags.
  if (all) reportWarning(host, '--all has no effect without --prune');
  if (flags['prune-allowlist'] !== undefined)
    reportWarning(host, '--prune-allowlist has no effect without --prune');
}

/** --force and --prune need a client-side apply, so with them no other flag implies the mode. */
const serverSideOf = (flags: Flags): boolean | undefined =>
  flags.force === true || flags.prune === true ? false : flags['server-side'];

async function applyAll(
  { client, flags, host, printer }: ApplyContext,
  manifests: ManifestSet['manifests'],
): Promise<AppliedManifest[]> {
  const applier = new RecordingApplier(client, {
    namespace: flags.namespace,
    dryRun: flags['dry-run'],
    validate: flags.validate,
    serverSide: serverSideOf(flags),
    forceConflicts: flags['force-conflicts'],
    force: flags.force,
    warnsOfMissingAnnotation: flags['dry-run'] !== 'client',
    fieldManager: flags['field-manager'],
    onWarning: (text) => {
      reportWarning(host, text);
    },
  });
  const applied: AppliedManifest[] = [];
  for (const manifest of manifests) {
    try {
      const result = await applier.apply(manifest);
      if (printer === undefined) host.stdout(`${result.line}\n`);
      applied.push(result);
    } catch (error) {
      reportError(host, error);
    }
  }
  printer?.printAll(applied.map(({ after }) => after));
  return applied;
}

const openPruner = async ({ client, flags }: ApplyContext): Promise<Pruner> =>
  (await import('../client/pruner.ts')).Pruner.open(client, flags);

/** Resolves to the exit code. */
async function pruneAll(
  { flags, host, printer }: ApplyContext,
  pruner: Pruner,
  input: ApplyInput,
  applied: readonly AppliedManifest[],
): Promise<number> {
  const onWarning = (text: string): void => {
    reportWarning(host, text);
  };
  let candidates: PruneCandidate[];
  try {
    candidates = await pruner.findCandidates(applied, onWarning);
  } catch (error) {
    reportError(host, error);
    reportNotPruned(host, 'a kind could not be listed; --prune-allowlist chooses the kinds');
    return 1;
  }
  const reason = await explainIncompleteInput(candidates, input, flags, host.manifests);
  if (reason !== undefined) {
    reportNotPruned(host, reason);
    return 1;
  }
  if (flags.namespace !== undefined && candidates.some(({ resource }) => !resource.namespaced))
    onWarning('pruning cluster-scoped resources, not scoped to the provided namespace');
  const writer = printer ?? (await loadPrinter(flags, host));
  let exitCode = 0;
  for (const candidate of candidates) {
    try {
      await pruner.delete(candidate, { dryRun: flags['dry-run'] ?? 'none', onWarning });
      writer.print(candidate.resource, candidate.object, 'pruned');
    } catch (error) {
      reportError(host, error);
      exitCode = 1;
    }
  }
  return exitCode;
}

function reportNotPruned(host: ClientHost, reason: string): void {
  host.stderr(`frontdesk: nothing was pruned, because ${reason}\n`);
}

function reportFailures(
  { flags, host }: ApplyContext,
  { manifests, errors }: ManifestSet,
  appliedCount: number,
): void {
  const failures = [
    ...countOf(manifests.length - appliedCount, 'object', 'failed'),
    ...countOf(errors.length, 'file', 'could not be read'),
  ];
  // Scripts parse each line of stderr as an error.
  if (appliedCount > 0 && host.errorScreen?.isTerminal === true) {
    const verb = flags['dry-run'] === 'none' ? 'applied' : 'passed the dry run';
    host.stderr(`${[...countOf(appliedCount, 'object', verb), ...failures].join(', ')}\n`);
  }
  if (flags.prune === true) reportNotPruned(host, failures.join(' and '));
}

const countOf = (count: number, noun: string, result: string): string[] =>
  count === 0 ? [] : [`${count} ${noun}${count === 1 ? '' : 's'} ${result}`];

/** The code that formats objects is loaded only when it is needed, so that a plain apply starts sooner. */
async function loadPrinter(flags: Flags, host: ClientHost): Promise<Writer> {
  const { Writer } = await import('../client/writer.ts');
  return new Writer('apply', flags, host);
}
