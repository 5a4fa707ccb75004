// frontdesk patch and scale.
import { getObject, getOptionalInt } from '../../apiserver/apimachinery/field-accessors.ts';
import { stringifyJson } from '../../apiserver/apimachinery/json/json.ts';
import type { Json } from '../../apiserver/apimachinery/kube-object.ts';
import { readDocuments } from '../../apiserver/apimachinery/manifest-reader.ts';
import { UsageError, type FlagValues } from '../../runtime/options/flag-parser.ts';
import { parseKubectlArguments } from '../client/flags.ts';
import type { ClientHost } from '../client/host.ts';
import { KubectlOnlyError } from '../client/kubectl-only-error.ts';
import { createPlanner } from '../client/targets.ts';
import { writeFlags } from '../client/write-flags.ts';
import { readObject, Writer } from '../client/writer.ts';

export async function patch(argv: readonly string[], host: ClientHost): Promise<number> {
  const args = parseKubectlArguments(writeFlags.patch, 'patch', argv);
  const { flags } = args;
  if (flags['dry-run'] === 'client')
    throw new KubectlOnlyError('patch has only --dry-run=server, not --dry-run=client');
  const content = await readPatch(flags, host);
  const suffix = flags.subresource === undefined ? '' : `/${encodeURIComponent(flags.subresource)}`;
  const writer = new Writer('patch', flags, host);
  const plan = await createPlanner('patch', args, argv, host);
  return writer.forEachTarget(plan, async ({ resource, path }, client) => {
    const before = await readObject(client, path + suffix);
    const endpoint = writer.endpoint(client, path + suffix);
    const after = (await endpoint.patch(flags.type ?? 'strategic', content)) ?? before;
    const isChanged = stringifyJson(before) !== stringifyJson(after);
    writer.print(resource, after, isChanged ? 'patched' : 'patched (no change)');
  });
}

async function readPatch(
  { patch: text, 'patch-file': file, type }: FlagValues<typeof writeFlags.patch>,
  host: ClientHost,
): Promise<Json> {
  if ((text === undefined) === (file === undefined))
    throw new UsageError('must specify --patch or --patch-file, and not both');
  const bytes = file === undefined ? Buffer.from(text ?? '') : await host.readFile(file);
  const source = file ?? '--patch';
  const [document, ...others] = readDocuments(bytes, source);
  if (document === undefined || others.length > 0)
    throw new UsageError(`${source} must hold exactly one patch`);
  if (Array.isArray(document.value) && type !== 'json')
    throw new UsageError(`${source} holds a list of operations, which needs --type=json`);
  return document.value;
}

export async function scale(argv: readonly string[], host: ClientHost): Promise<number> {
  const args = parseKubectlArguments(writeFlags.scale, 'scale', argv);
  const { replicas, 'current-replicas': expected, output } = args.flags;
  if (replicas === undefined) throw new UsageError('required flag "replicas" not set');
  const writer = new Writer('scale', args.flags, host);
  const plan = await createPlanner('scale', args, argv, host);
  const planSome: typeof plan = async (client) => {
    const result = await plan(client);
    if (result.targets.length === 0) throw new Error('no objects passed to scale');
    return result;
  };
  return writer.forEachTarget(planSome, async ({ resource, path }, client) => {
    const current = await readObject(client, `${path}/scale`);
    const count = getOptionalInt(current, 'spec', 'replicas') ?? 0;
    if (expected !== undefined && count !== expected)
      throw new Error(`Expected replicas to be ${expected}, was ${count}`);
    // The resourceVersion makes the server check that the count is still the expected one.
    const { resourceVersion } = current.metadata;
    const change = {
      ...(expected !== undefined && { metadata: { resourceVersion } }),
      spec: { replicas },
    };
    await writer.endpoint(client, `${path}/scale`).patch('merge', change);
    // -o prints the scaled object, and not its Scale.
    const object = output === undefined ? current : await readObject(client, path);
    // A dry run has not stored the new count.
    const spec = getObject(object, 'spec');
    if (spec?.['replicas'] === count && args.flags['dry-run'] !== 'none')
      spec['replicas'] = replicas;
    writer.print(resource, object, 'scaled');
  });
}
