// frontdesk expose, which builds a Service for the Pods of an object.
import {
  getInt,
  getObject,
  getObjects,
  getOptionalString,
} from '../../apiserver/apimachinery/field-accessors.ts';
import type { JsonObject, KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import { resourcePath, RestMapper } from '../../client/rest-mapper.ts';
import { textFlag } from '../../cluster/flags/parser/flag-builders.ts';
import { integerIn, oneOf } from '../../cluster/flags/parser/value-parsers.ts';
import type { FlagValues } from '../../runtime/options/flag-parser.ts';
import { parseKubectlArguments } from '../client/flags.ts';
import type { ClientHost } from '../client/host.ts';
import { podSpecOf } from '../client/pod-spec.ts';
import { createPlanner } from '../client/targets.ts';
import { commaListFlag, commonFlags, fileFlags, splitPair } from '../client/write-flags.ts';
import { readObject, Writer } from '../client/writer.ts';

export const exposeFlags = {
  ...commonFlags,
  ...fileFlags,
  name: textFlag('NAME', 'Name of the Service. Defaults to that of the object.'),
  port: {
    ...textFlag('PORT', "Port of the Service. Defaults to the object's ports."),
    parse: integerIn(1, 65535),
  },
  'target-port': textFlag('PORT', "Number or name of the container's port. Defaults to the port."),
  protocol: textFlag('PROTOCOL', 'Protocol of the ports: TCP, UDP or SCTP.'),
  type: textFlag('TYPE', 'Type of the Service: ClusterIP (the default), NodePort or LoadBalancer.'),
  selector: commaListFlag('KEY=VALUE', "Label to select Pods by, in place of the object's."),
  labels: {
    ...commaListFlag('KEY=VALUE', "Label of the Service, in place of the object's."),
    shorthand: 'l',
  },
  'cluster-ip': textFlag('ADDRESS', 'Cluster IP of the Service, or None for a headless one.'),
  'external-ip': textFlag('ADDRESS', 'External IP address that the Service also accepts.'),
  'session-affinity': {
    ...textFlag('MODE', 'Session affinity: None or ClientIP.'),
    parse: oneOf('None', 'ClientIP'),
  },
};

type Flags = FlagValues<typeof exposeFlags>;

const exposableKinds = ['Pod', 'Service', 'ReplicationController', 'Deployment', 'ReplicaSet'];
const maxServiceNameLength = 63;

export async function expose(argv: readonly string[], host: ClientHost): Promise<number> {
  const { flags, positionals } = parseKubectlArguments(exposeFlags, 'expose', argv);
  const writer = new Writer('expose', flags, host);
  // Here, --selector is a field of the Service, and does not select the targets.
  const targets = { flags: { ...flags, selector: undefined }, positionals };
  const plan = await createPlanner('expose', targets, argv, host);
  return writer.forEachTarget(plan, async ({ resource, namespace, path }, client) => {
    if (!exposableKinds.includes(resource.kind))
      throw new Error(`cannot expose a ${resource.kind}`);
    const service = buildService(await readObject(client, path), flags);
    const services = await new RestMapper(client).resolveKind('v1', 'Service');
    const servicePath = resourcePath(services, namespace, service.metadata.name);
    const created = await writer.endpoint(client, servicePath).create(service);
    writer.print(services, created ?? service, 'exposed');
  });
}

const toLabels = (pairs: readonly string[] | undefined): Record<string, string> | undefined =>
  pairs && Object.fromEntries(pairs.map((pair) => splitPair(pair, 'label')));

function buildService(object: KubeObject, flags: Flags): KubeObject {
  const { namespace, 'external-ip': externalIp } = flags;
  const labels = toLabels(flags.labels) ?? object.metadata.labels;
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: {
      name: flags.name ?? (object.metadata.name ?? '').slice(0, maxServiceNameLength),
      ...(namespace !== undefined && { namespace }),
      ...(labels !== undefined && { labels }),
    },
    spec: {
      selector: toLabels(flags.selector) ?? selectorOf(object),
      ports: buildPorts(object, flags),
      type: flags.type,
      clusterIP: flags['cluster-ip'],
      externalIPs: externalIp === undefined ? undefined : [externalIp],
      sessionAffinity: flags['session-affinity'],
    },
    status: { loadBalancer: {} },
  };
}

function selectorOf(object: KubeObject): JsonObject {
  const problem = "couldn't retrieve selectors via --selector flag or introspection";
  const selector =
    object.kind === 'Pod' ? object.metadata.labels : getObject(object, 'spec', 'selector');
  if (selector === undefined) throw new Error(`${problem}: the ${object.kind} has none`);
  if (object.apiVersion === 'v1') return selector;
  if (getObjects(selector, 'matchExpressions').length > 0)
    throw new Error(`${problem}: a Service cannot select by matchExpressions`);
  return getObject(selector, 'matchLabels') ?? {};
}

function buildPorts(object: KubeObject, flags: Flags): JsonObject[] | undefined {
  const declared = declaredPorts(object);
  const chosen =
    flags.port === undefined
      ? declared
      : [declared.find(({ port }) => port === flags.port) ?? { port: flags.port, protocol: 'TCP' }];
  if (chosen.length === 0 && flags['cluster-ip'] === 'None') return undefined;
  if (chosen.length === 0) throw new Error("couldn't find port via --port flag or introspection");
  const target = flags['target-port'];
  const targetPort = target !== undefined && /^\d+$/.test(target) ? Number(target) : target;
  return chosen.map(({ port, protocol }, index) => ({
    name: chosen.length > 1 ? `port-${index + 1}` : undefined,
    port,
    protocol: flags.protocol ?? protocol,
    targetPort: targetPort ?? port,
  }));
}

function declaredPorts(object: KubeObject): { port: number; protocol: string }[] {
  const isService = object.kind === 'Service';
  const holders = isService
    ? [getObject(object, 'spec')]
    : getObjects(podSpecOf(object), 'containers');
  return holders
    .flatMap((holder) => getObjects(holder, 'ports'))
    .map((port) => ({
      port: getInt(port, isService ? 'port' : 'containerPort'),
      protocol: getOptionalString(port, 'protocol') ?? 'TCP',
    }));
}
