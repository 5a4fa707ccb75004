// frontdesk diff, which compares each live object with the result of applying its manifest in a
// server dry run. As in kubectl, the exit code is 0 without a difference, 1 with one, and 2 on errors.
import { createPatch, OMIT_HEADERS } from 'diff';
import { equalJson } from '../../apiserver/apimachinery/json/json.ts';
import type { JsonObject, KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import { lastAppliedAnnotation } from '../../apiserver/patch/managed-fields/last-applied.ts';
import { UsageError, type FlagValues } from '../../runtime/options/flag-parser.ts';
import { printable } from '../../runtime/text/sanitize.ts';
import { clientFlags, manifestSelectorFlag, parseKubectlArguments } from '../client/flags.ts';
import { connect, reportError, reportWarning, type ClientHost } from '../client/host.ts';
import { explainIncompleteInput } from '../client/incomplete-input.ts';
import { Pruner } from '../client/pruner.ts';
import { readToApply } from '../client/read-to-apply.ts';
import { RecordingApplier, type AppliedManifest } from '../client/recording-applier.ts';
import { isSecret, maskError, maskSecret } from '../client/secret-mask.ts';
import { fileFlags, namespacedFlags } from '../client/write-flags.ts';
import { colorize } from '../output/colors.ts';
import type { Screen } from '../output/screen.ts';
import { formatValue } from './inspect-format.ts';

export const diffFlags = {
  ...namespacedFlags,
  ...fileFlags,
  kustomize: clientFlags.kustomize,
  selector: manifestSelectorFlag,
  prune: { ...clientFlags.prune, help: 'Also show the objects that apply --prune would delete.' },
  'prune-allowlist': clientFlags['prune-allowlist'],
  'server-side': clientFlags['server-side'],
  'force-conflicts': clientFlags['force-conflicts'],
  'field-manager': clientFlags['field-manager'],
};

type Flags = FlagValues<typeof diffFlags>;

const exitCodes = { same: 0, different: 1, failed: 2 };

export async function diff(argv: readonly string[], host: ClientHost): Promise<number> {
  const { flags, positionals } = parseKubectlArguments(diffFlags, 'diff', argv);
  if (positionals.length > 0) throw new UsageError('name the manifests with -f: diff -f FILE');
  if (serverSideOf(flags) === false && flags['force-conflicts'] === true)
    throw new UsageError('--force-conflicts only works with --server-side');
  if (!flags.prune && flags['prune-allowlist'] !== undefined)
    reportWarning(host, '--prune-allowlist has no effect without --prune');
  try {
    return await diffManifests(flags, host);
  } catch (error) {
    reportError(host, error);
    return exitCodes.failed;
  }
}

/** As in `apply`, no flag implies a server-side apply together with --prune. */
const serverSideOf = (flags: Flags): boolean | undefined =>
  flags['server-side'] ?? (flags.prune ? false : undefined);

async function diffManifests(flags: Flags, host: ClientHost): Promise<number> {
  const input = await readToApply(flags, host);
  const { manifests, errors } = input;
  for (const error of errors) reportError(host, maskError(error));
  let exitCode = errors.length === 0 ? exitCodes.same : exitCodes.failed;
  const print = (text: string): void => {
    host.stdout(text);
    if (text !== '') exitCode = Math.max(exitCode, exitCodes.different);
  };
  const onWarning = (text: string): void => {
    reportWarning(host, text);
  };
  const client = await connect(host, flags);
  try {
    const pruner = flags.prune ? await Pruner.open(client, flags) : undefined;
    const applier = new RecordingApplier(client, {
      namespace: flags.namespace,
      dryRun: 'server',
      serverSide: serverSideOf(flags),
      forceConflicts: flags['force-conflicts'],
      fieldManager: flags['field-manager'],
      onWarning,
    });
    const applied: AppliedManifest[] = [];
    for (const manifest of manifests) {
      try {
        const result = await applier.apply(manifest);
        print(formatChange(result, host.screen));
        applied.push(result);
      } catch (error) {
        reportError(host, error);
        exitCode = exitCodes.failed;
      }
    }
    if (pruner === undefined) return exitCode;
    if (exitCode === exitCodes.failed) return reportNotPruned(host, 'of the errors above');
    const candidates = await pruner.findCandidates(applied, onWarning);
    const reason = await explainIncompleteInput(candidates, input, flags, host.manifests);
    if (reason !== undefined) return reportNotPruned(host, reason);
    for (const { object } of candidates) print(formatRemoval(object, host.screen));
    return exitCode;
  } finally {
    client.close();
  }
}

/** Returns the exit code. */
function reportNotPruned(host: ClientHost, reason: string): number {
  host.stderr(`frontdesk: nothing would be pruned, because ${reason}\n`);
  return exitCodes.failed;
}

/** Returns an empty string if applying the manifest would change nothing. */
function formatChange(applied: AppliedManifest, screen: Screen): string {
  const before = applied.before && withoutBookkeeping(applied.before);
  const after = withoutBookkeeping(applied.after);
  if (before !== undefined && isUnchanged(before, after)) return '';
  const hunks = isSecret(after)
    ? hunksOf(before && maskSecret(before, after, 'before'), maskSecret(after, before, 'after'))
    : hunksOf(before, after);
  return formatDiff(after, hunks, screen);
}

function formatRemoval(object: KubeObject, screen: Screen): string {
  const before = withoutBookkeeping(object);
  const shown = isSecret(before) ? maskSecret(before, undefined, 'before') : before;
  return formatDiff(before, hunksOf(shown, undefined), screen);
}

function formatDiff(object: KubeObject, hunks: readonly string[], screen: Screen): string {
  const { apiVersion, kind, metadata } = object;
  const name = [apiVersion.replace('/', '.'), kind, metadata.namespace, metadata.name].join('.');
  const [live, merged] = [`LIVE/${name}`, `MERGED/${name}`];
  const header = [`diff -u -N ${live} ${merged}`, `--- ${live}`, `+++ ${merged}`].map(printable);
  const paint = (line: string): string =>
    /^[-+]/.test(line) ? colorize(line.startsWith('+') ? 'create' : 'delete', line, screen) : line;
  return `${[...header, ...hunks.map(paint)].join('\n')}\n`;
}

/** Removes the fields that only record how the object was applied. */
function withoutBookkeeping(object: KubeObject): KubeObject {
  const metadata = { ...object.metadata };
  const others = Object.entries(metadata.annotations ?? {}).filter(
    ([key]) => key !== lastAppliedAnnotation,
  );
  metadata.annotations = Object.fromEntries(others);
  if (others.length === 0) delete metadata.annotations;
  delete metadata.managedFields;
  return { ...object, metadata };
}

/** A new last-applied annotation alone raises the generation of a Deployment. */
function isUnchanged(before: KubeObject, after: KubeObject): boolean {
  const { generation, resourceVersion } = before.metadata;
  return equalJson(before, {
    ...after,
    metadata: { ...after.metadata, generation, resourceVersion },
  });
}

/** Returns the lines that `diff -u` prints after its header. */
function hunksOf(before: JsonObject | undefined, after: JsonObject | undefined): string[] {
  const options = { context: 3, headerOptions: OMIT_HEADERS };
  const patch = createPatch('', yamlOf(before), yamlOf(after), undefined, undefined, options);
  return patch.split('\n').filter((line) => line !== '');
}

const yamlOf = (object: JsonObject | undefined): string =>
  object === undefined ? '' : formatValue(object, 'yaml', true);
