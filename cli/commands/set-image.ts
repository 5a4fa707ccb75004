// frontdesk set image.
import { getObjects, getString } from '../../apiserver/apimachinery/field-accessors.js';
import { cloneJson } from '../../apiserver/apimachinery/json/json.js';
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.js';
import { createApplyPatch } from '../../client/apply/apply-patch.js';
import { UsageError } from '../../runtime/options/flag-parser.js';
import { parseKubectlArguments } from '../client/flags.js';
import type { ClientHost } from '../client/host.js';
import { podSpecOf } from '../client/pod-spec.js';
import { chooseSubcommand } from '../client/subcommand.js';
import { createPlanner } from '../client/targets.js';
import { selectionFlags, splitPair } from '../client/write-flags.js';
import { readObject, Writer } from '../client/writer.js';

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
