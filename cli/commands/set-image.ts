// frontdesk set image.
import { getObjects, getString } from '../../apiserver/apimachinery/field-accessors.ts';
import { cloneJson } from '../../apiserver/apimachinery/json/json.ts';
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import { createApplyPatch } from '../../client/apply/apply-patch.ts';
import { UsageError } from '../../runtime/options/flag-parser.ts';
import { parseKubectlArguments } from '../client/flags.ts';
import type { ClientHost } from '../client/host.ts';
import { podSpecOf } from '../client/pod-spec.ts';
import { chooseSubcommand } from '../client/subcommand.ts';
import { createPlanner } from '../client/targets.ts';
import { selectionFlags, splitPair } from '../client/write-flags.ts';
import { readObject, Writer } from '../client/writer.ts';

export const setFlags = { image: selectionFlags };

const isUpdate = (word: string): boolean => word.includes('=');

export async function set(fullArgv: readonly string[], host: ClientHost): Promise<number> {
  const [, argv] = chooseSubcommand('set', setFlags, fullArgv);
  const { flags, positionals } = parseKubectlArguments(setFlags.image, 'set', argv);
  const names = positionals.filter((word) => !isUpdate(word));
  const updates = positionals.filter(isUpdate).map((word) => splitPair(word, 'image update'));
  if (updates.length === 0)
    throw new UsageError('at least one image update is required: CONTAINER=IMAGE');
  if (positionals.slice(0, names.length).some(isUpdate))
    throw new UsageError('all resources must be specified before image changes');
  const writer = new Writer('set', flags, host);
  const plan = await createPlanner('update', { flags, positionals: names }, argv, host);
  return writer.forEachTarget(plan, async ({ resource, path }, client) => {
    const live = await readObject(client, path);
    const updated = withImages(live, updates);
    const change = createApplyPatch(live, updated, live);
    // As in kubectl, an object that already has the images gets no line.
    if (change === undefined) return;
    const stored = await writer.endpoint(client, path).patch(change.type, change.patch);
    writer.print(resource, stored ?? updated, 'image updated');
  });
}

/** The container name `*` stands for all containers. */
function withImages(live: KubeObject, updates: readonly [string, string][]): KubeObject {
  const updated = cloneJson(live);
  const spec = podSpecOf(updated);
  if (spec === undefined)
    throw new Error(`the ${live.kind} is not a pod or does not have a pod template`);
  const containers = [...getObjects(spec, 'initContainers'), ...getObjects(spec, 'containers')];
  const names = containers.map((container) => getString(container, 'name'));
  for (const [name, image] of updates) {
    if (name !== '*' && !names.includes(name))
      throw new Error(`unable to find container named "${name}"; there is: ${names.join(', ')}`);
    for (const container of containers)
      if (name === '*' || container['name'] === name) container['image'] = image;
  }
  return updated;
}
