// frontdesk label.
import { UsageError } from '../../runtime/flag-parser.js';
import { parseKubectlArguments } from '../client/flags.js';
import type { ClientHost } from '../client/host.js';
import { createPlanner } from '../client/targets.js';
import { writeFlags } from '../client/write-flags.js';
import { readObject, Writer } from '../client/writer.js';

/** The new value of each label, or null to remove it, as in a merge patch. */
type Changes = ReadonlyMap<string, string | null>;

const isChange = (word: string): boolean => word.includes('=') || word.endsWith('-');

export async function label(argv: readonly string[], host: ClientHost): Promise<number> {
  const { flags, positionals } = parseKubectlArguments(writeFlags.label, 'label', argv);
  const names = positionals.filter((word) => !isChange(word));
  const changes = parseChanges(positionals.filter(isChange));
  if (positionals.slice(0, names.length).some(isChange))
    throw new UsageError('all resources must be specified before label changes');
  const writer = new Writer('label', flags, host);
  const plan = await createPlanner('label', { flags, positionals: names }, argv, host);
  return writer.forEachTarget(plan, async ({ resource, path }, client) => {
    const live = await readObject(client, path);
    const labels = new Map(Object.entries(live.metadata.labels ?? {}));
    const effective = [...changes].filter(([key, value]) => value !== (labels.get(key) ?? null));
    for (const [key, value] of changes) {
      if (value === null && !labels.has(key) && flags.output === undefined)
        host.stdout(`label "${key}" not found.\n`);
    }
    for (const [key, value] of effective) {
      const old = labels.get(key);
      if (value !== null && old !== undefined && flags.overwrite !== true)
        throw new Error(`'${key}' already has a value (${old}), and --overwrite is false`);
      if (value === null) labels.delete(key);
      else labels.set(key, value);
    }
    if (effective.length === 0) {
      writer.print(resource, live, 'not labeled');
      return;
    }
    const patch = { metadata: { labels: Object.fromEntries(effective) } };
    const stored = await writer.endpoint(client, path).patch('merge', patch);
    const preview = { ...live, metadata: { ...live.metadata, labels: Object.fromEntries(labels) } };
    const hasRemoved = effective.some(([, value]) => value === null);
    writer.print(resource, stored ?? preview, hasRemoved ? 'unlabeled' : 'labeled');
  });
}

/** Parses `KEY=VALUE` and `KEY-`. */
function parseChanges(words: readonly string[]): Changes {
  if (words.length === 0) throw new UsageError('at least one label update is required');
  const changes = new Map<string, string | null>();
  for (const word of words) {
    const [key = '', value = null] = word.includes('=')
      ? word.split(/=(.*)/s)
      : [word.slice(0, -1)];
    if (changes.has(key) && (changes.get(key) === null) !== (value === null))
      throw new UsageError('can not both modify and remove a label in the same command');
    changes.set(key, value);
  }
  return changes;
}
