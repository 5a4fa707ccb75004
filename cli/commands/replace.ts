// frontdesk replace and create -f, which send each manifest as a whole. As in kubectl, an object
// that fails does not stop the others.
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import { nameOf, namespaceOf, readManifestSet } from '../../client/manifests/manifests.ts';
import type { HttpEndpoint } from '../../client/object-endpoint.ts';
import { resourcePath, RestMapper } from '../../client/rest-mapper.ts';
import { UsageError } from '../../runtime/options/flag-parser.ts';
import { parseKubectlArguments } from '../client/flags.ts';
import { reportError, reportRejection, type ClientHost } from '../client/host.ts';
import { manifestFlags } from '../client/write-flags.ts';
import { Writer } from '../client/writer.ts';

export const replace = (argv: readonly string[], host: ClientHost): Promise<number> =>
  sendManifests('replace', argv, host);

export const createFromManifests = (argv: readonly string[], host: ClientHost): Promise<number> =>
  sendManifests('create', argv, host);

async function sendManifests(
  verb: 'create' | 'replace',
  argv: readonly string[],
  host: ClientHost,
): Promise<number> {
  const { flags, positionals } = parseKubectlArguments(manifestFlags, verb, argv);
  if (positionals.length > 0) throw new UsageError(`name the manifests with -f: ${verb} -f FILE`);
  if (verb === 'create' && flags.filename === undefined)
    throw new UsageError(
      'specify what to create: configmap, deployment, namespace, secret, serviceaccount or -f FILE',
    );
  const writer = new Writer(verb, flags, host);
  const { manifests, errors } = await readManifestSet(flags, host.manifests);
  for (const error of errors) reportError(host, error);
  return writer.withClient(async (client) => {
    const resources = new RestMapper(client);
    const namespaces = { flag: flags.namespace, context: client.namespace };
    let exitCode = errors.length === 0 ? 0 : 1;
    for (const manifest of manifests) {
      const { object } = manifest;
      try {
        const resource = await resources.resolveKind(object.apiVersion, object.kind);
        const namespace = namespaceOf(object, resource, namespaces);
        // With generateName, an object that is created has no name yet.
        const path =
          verb === 'create'
            ? `${resourcePath(resource, namespace)}/`
            : resourcePath(resource, namespace, nameOf(object));
        const endpoint = writer.endpoint(client, path);
        const stored = await (verb === 'create' ? post(endpoint, object) : put(endpoint, object));
        writer.print(resource, stored ?? object, `${verb}d`);
      } catch (error) {
        await reportRejection(host, error, manifest);
        exitCode = 1;
      }
    }
    return exitCode;
  });
}

/** An exported object has a resourceVersion, which the server rejects in a new object. */
const post = (endpoint: HttpEndpoint, object: KubeObject): Promise<KubeObject | undefined> =>
  endpoint.create({ ...object, metadata: { ...object.metadata, resourceVersion: undefined } });

/** A manifest without a resourceVersion replaces the current version, also of a custom resource. */
async function put(endpoint: HttpEndpoint, object: KubeObject): Promise<KubeObject | undefined> {
  const resourceVersion =
    object.metadata.resourceVersion ?? (await endpoint.get())?.metadata.resourceVersion;
  return endpoint.replace({ ...object, metadata: { ...object.metadata, resourceVersion } });
}
