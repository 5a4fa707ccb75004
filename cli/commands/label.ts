// frontdesk label and annotate.
import { UsageError } from '../../runtime/options/flag-parser.ts';
import { parseKubectlArguments } from '../client/flags.ts';
import type { ClientHost } from '../client/host.ts';
import { createPlanner } from '../client/targets.ts';
import { writeFlags } from '../client/write-flags.ts';
import { readObject, Writer } from '../client/writer.ts';

/** The new value of each key, or null to remove it, as in a merge patch. */
type Changes = ReadonlyMap<string, string | null>;

const isChange = (word: string): boolean => word.includes('=') || word.endsWith('-');

const fields = {
  label: { field: 'labels', noun: 'label' },
  annotate: { field: 'annotations', noun: 'annotation' },
} as const;

export const label = (argv: readonly string[], host: ClientHost): Promise<number> =>
  changeMetadata('label', argv, host);

export const annotate = (argv: readonly string[], host: ClientHost): Promise<number> =>
  changeMetadata('annotate', argv, host);

async function changeMetadata(
  verb: keyof typeof fields,
  argv: readonly string[],
  host: ClientHost,
): Promise<number> {
  const { field, noun } = fields[verb];
  const { flags, positionals } = parseKubectlArguments(writeFlags[verb], verb, argv);
  const names = positionals.filter((word) => !isChange(word));
  const changes = parseChanges(positionals.filter(isChange), noun);
  if (positionals.slice(0, names.length).some(isChange))
    throw new UsageError(`all resources must be specified before ${noun} changes`);
  const writer = new Writer(verb, flags, host);
  const plan = await createPlanner(verb, { flags, positionals: names }, argv, host);
  return writer.forEachTarget(plan, async ({ resource, path }, client) => {
    const live = await readObject(client, path);
    const values = new Map(Object.entries(live.metadata[field] ?? {}));
    const effective = [...changes].filter(([key, value]) => value !== (values.get(key) ?? null));
    for (const [key, value] of changes) {
      if (verb === 'label' && value === null && !values.has(key) && flags.output === undefined)
        host.stdout(`label "${key}" not found.\n`);
    }
    for (const [key, value] of effective) {
      const old = values.get(key);
      if (value !== null && old !== undefined && flags.overwrite !== true)
        throw new Error(`'${key}' already has a value (${old}), and --overwrite is false`);
      if (value === null) values.delete(key);
      else values.set(key, value);
    }
    const result = verb === 'label' ? labelResultOf(effective) : 'annotated';
    if (effective.length === 0) {
      writer.print(resource, live, result);
      return;
    }
    const patch = { metadata: { [field]: Object.fromEntries(effective) } };
    const stored = await writer.endpoint(client, path).patch('merge', patch);
    const metadata = { ...live.metadata, [field]: Object.fromEntries(values) };
    writer.print(resource, stored ?? { ...live, metadata }, result);
  });
}

function labelResultOf(changes: readonly [string, string | null][]): string {
  if (changes.length === 0) return 'not labeled';
  return changes.some(([, value]) => value === null) ? 'unlabeled' : 'labeled';
}

/** Parses `KEY=VALUE` and `KEY-`. */
function parseChanges(words: readonly string[], noun: string): Changes {
  if (words.length === 0) throw new UsageError(`at least one ${noun} update is required`);
  const changes = new Map<string, string | null>();
  for (const word of words) {
    const [key = '', value = null] = word.includes('=')
      ? word.split(/=(.*)/s)
      : [word.slice(0, -1)];
    if (changes.has(key) && (changes.get(key) === null) !== (value === null))
      throw new UsageError(
        `can not both modify and remove ${noun === 'label' ? 'a' : 'an'} ${noun} in the same command`,
      );
    changes.set(key, value);
  }
  return changes;
}
