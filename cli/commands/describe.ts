// frontdesk describe. It collects what output/description.ts prints.
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import { ServerError, type ApiClient } from '../../client/api-client.ts';
import { resourcePath } from '../../client/rest-mapper.ts';
import { switchFlag } from '../../cluster/flags/parser/flag-builders.ts';
import { readDependents, type Dependents } from '../client/dependents.ts';
import { clientFlags, parseKubectlArguments } from '../client/flags.ts';
import type { ClientHost } from '../client/host.ts';
import { noteNeverAttended } from '../client/missing-controllers.ts';
import { readList } from '../client/objects.ts';
import { readRelated } from '../client/related-objects.ts';
import { maskError } from '../client/secret-mask.ts';
import { createReadPlanner, type Target } from '../client/targets.ts';
import { fileFlags, namespacedFlags } from '../client/write-flags.ts';
import { readObject, Writer } from '../client/writer.ts';
import { formatDescription } from '../output/description.ts';

export const describeFlags = {
  ...namespacedFlags,
  ...fileFlags,
  selector: clientFlags.selector,
  'all-namespaces': clientFlags['all-namespaces'],
  'show-events': { ...switchFlag("Include the object's Events."), default: 'true' },
};

export async function describe(argv: readonly string[], host: ClientHost): Promise<number> {
  const args = parseKubectlArguments(describeFlags, 'describe', argv);
  const plan = await createReadPlanner('describe', args, argv, host).catch((error: unknown) => {
    throw maskError(error);
  });
  const dependentsByNamespace = new Map<string | undefined, Dependents>();
  let separator = '';
  return new Writer('describe', args.flags, host).forEachTarget(plan, async (target, client) => {
    const { namespace } = target;
    const matchesPrefix = args.positionals.length === 2 && !args.positionals[0]?.includes('/');
    for (const object of await readMatches(client, target, matchesPrefix)) {
      const dependents =
        dependentsByNamespace.get(namespace) ?? (await readDependents(client, namespace));
      dependentsByNamespace.set(namespace, dependents);
      const events = args.flags['show-events'] ? await readEvents(client, object) : undefined;
      const related = await readRelated(client, object);
      const source = { object, related, dependents, events, nowMs: Date.now() };
      host.stdout(separator + formatDescription(source));
      separator = '\n\n';
      noteNeverAttended(host, object);
    }
  });
}

/** As in kubectl, `RESOURCE NAME` falls back to the objects whose names start with NAME. */
async function readMatches(
  client: ApiClient,
  { resource, namespace, name, path }: Target,
  matchesPrefix: boolean,
): Promise<readonly KubeObject[]> {
  try {
    return [await readObject(client, path)];
  } catch (error) {
    if (!matchesPrefix || !(error instanceof ServerError && error.code === 404)) throw error;
    const { items } = await readList(client, resourcePath(resource, namespace));
    const matches = items.filter(({ metadata }) => metadata.name.startsWith(name));
    if (matches.length === 0) throw error;
    return matches;
  }
}

async function readEvents(
  client: ApiClient,
  { kind, metadata: { name = '', namespace, uid } }: KubeObject,
): Promise<readonly KubeObject[] | Error> {
  const path = `/api/v1${namespace === undefined ? '' : `/namespaces/${namespace}`}/events`;
  // A kubelet's Events about its Node have the name in place of the UID.
  const identity = kind === 'Node' ? `name=${name}` : `uid=${uid ?? ''}`;
  const fieldSelector = `involvedObject.kind=${kind},involvedObject.${identity}`;
  try {
    return (await readList(client, path, { fieldSelector })).items;
  } catch (error) {
    if (error instanceof ServerError) return error;
    throw error;
  }
}
