import { pod } from '../../../support/servers/reconcile.ts';
import { claim, volume } from '../../../support/objects/workloads.ts';
import { flag, oneOf, randomCases, rarely, several } from '../random-cases.ts';
import { create, remove } from '../steps.ts';

const hostname = 'kubernetes.io/hostname';
const zone = 'topology.kubernetes.io/zone';
const nodeNames = oneOf('node-1', 'node-1', 'node-2', 'node-3');
const delayed = { volumeBindingMode: 'WaitForFirstConsumer' };
const local = { provisioner: 'kubernetes.io/no-provisioner' };
const dynamic = { provisioner: 'disk.example.com' };

function buildVolume({ size, labels, allowedZone, isReserved }, at, { accessModes }, id) {
  const matchExpressions = [{ key: zone, operator: 'In', values: [allowedZone] }];
  const object = volume(`${id}-v${at}`, `${size * 1024 + at}Mi`, {
    accessModes,
    storageClassName: id,
    claimRef: isReserved && at === 0 ? { namespace: 'mounting', name: `${id}-c0` } : undefined,
    nodeAffinity: allowedZone && { required: { nodeSelectorTerms: [{ matchExpressions }] } },
  });
  return { ...object, metadata: { ...object.metadata, labels } };
}

const removePods = (app, fieldSelector) => async (context) => {
  const pods = { apiVersion: 'v1', kind: 'Pod', namespace: context.namespace };
  const { items } = await context.client.list(pods, { labelSelector: `app=${app}`, fieldSelector });
  for (const { metadata } of items) await remove(`Pod/${metadata.name}`)(context);
};

/** Each Pod names its Node in a selector, because the schedulers may choose differently. */
const volumeCases = await randomCases({
  name: 'the scheduler places Pods by their volumes',
  namespace: 'mounting',
  isSlow: true,
  count: 30,
  fields: {
    storageClass: oneOf(
      local,
      local,
      { ...local, ...delayed },
      { ...local, ...delayed },
      dynamic,
      { ...dynamic, ...delayed },
      {
        ...dynamic,
        ...delayed,
        allowedTopologies: [{ matchLabelExpressions: [{ key: zone, values: ['zone-a'] }] }],
      },
    ),
    accessModes: oneOf(['ReadWriteOnce'], ['ReadWriteOncePod']),
    volumes: several(0, 3, {
      size: oneOf(1, 2, 2),
      isReserved: rarely,
      allowedZone: oneOf(undefined, undefined, 'zone-a', 'zone-b'),
      labels: oneOf(
        {},
        {},
        { [zone]: 'zone-a' },
        { [zone]: 'zone-a__zone-b' },
        { 'failure-domain.beta.kubernetes.io/zone': 'zone-b' },
        { 'topology.kubernetes.io/region': 'region-2' },
      ),
    }),
    sizes: oneOf([1], [1], [2], [1, 2], [2, 1]),
    first: nodeNames,
    second: nodeNames,
    extra: oneOf('missing', 'foreign', ...Array(10).fill(undefined)),
  },
  stepsOf(values, id) {
    const { storageClass, accessModes, volumes, sizes, first, second, extra } = values;
    const claimOf = (name, size) =>
      claim(name, {
        accessModes,
        storageClassName: id,
        resources: { requests: { storage: `${size}Gi` } },
      });
    const mounts = sizes.map((_, at) => ({
      name: `c${at}`,
      persistentVolumeClaim: { claimName: `${id}-c${at}` },
    }));
    const extras = {
      missing: { name: 'extra', persistentVolumeClaim: { claimName: 'missing' } },
      foreign: { name: 'extra', ephemeral: { volumeClaimTemplate: { spec: claim('').spec } } },
    };
    const consumer = (name, node, more = []) =>
      pod(
        `${id}-${name}`,
        { nodeSelector: { [hostname]: node }, volumes: mounts.concat(more) },
        { labels: { app: id } },
      );
    return [
      create(
        {
          apiVersion: 'storage.k8s.io/v1',
          kind: 'StorageClass',
          metadata: { name: id },
          ...storageClass,
        },
        ...volumes.map((each, at) => buildVolume(each, at, values, id)),
        ...(extra === 'foreign' ? [claim(`${id}-b-extra`)] : []),
      ),
      create(claimOf(`${id}-c0`, sizes[0])),
      sizes.length > 1 && create(claimOf(`${id}-c1`, sizes[1])),
      create(consumer('a', first)),
      // Whether the message of a waiting Pod reflects a later Pod depends on timing.
      [removePods(id, 'status.phase=Pending'), create(consumer('b', second, extras[extra]))],
      removePods(id, `metadata.name=${id}-a`),
    ];
  },
});

const topologyCases = await randomCases({
  name: 'the scheduler honors spread constraints and Pod affinity',
  namespace: 'topology',
  count: 40,
  fields: {
    neighbors: several(0, 3, { nodeName: nodeNames, version: oneOf('1', '1', '2') }),
    node: nodeNames,
    rule: oneOf('spread', 'spread', 'spread', 'podAffinity', 'podAntiAffinity'),
    selector: oneOf('own', 'own', 'own', 'empty', 'absent'),
    topologyKey: oneOf(zone, zone, hostname, 'topology.kubernetes.io/region', 'missing'),
    matchesItself: oneOf(true, true, true, false),
    hasLabelKeys: rarely,
    maxSkew: oneOf(1, 1, 2),
    minDomains: oneOf(undefined, 2, 4),
    nodeAffinityPolicy: oneOf(undefined, 'Ignore', 'Ignore'),
    honorsTaints: flag,
  },
  stepsOf({ neighbors, node, rule, selector, topologyKey, ...values }, id) {
    const { matchesItself, hasLabelKeys, maxSkew, minDomains, nodeAffinityPolicy } = values;
    // An affinity term with an empty selector would match the Pods of other cases.
    const labelSelector = {
      own: { matchLabels: { app: id } },
      empty: rule === 'spread' ? {} : undefined,
    }[selector];
    const term = {
      topologyKey,
      labelSelector,
      matchLabelKeys: hasLabelKeys && selector === 'own' ? ['version'] : undefined,
    };
    const constraint = {
      ...term,
      maxSkew,
      minDomains,
      nodeAffinityPolicy,
      nodeTaintsPolicy: values.honorsTaints ? 'Honor' : undefined,
      whenUnsatisfiable: 'DoNotSchedule',
    };
    const spec =
      rule === 'spread'
        ? { topologySpreadConstraints: [constraint] }
        : { affinity: { [rule]: { requiredDuringSchedulingIgnoredDuringExecution: [term] } } };
    const labels = { app: matchesItself ? id : 'other', version: '1' };
    return [
      neighbors.map(({ nodeName, version }, at) =>
        create(pod(`${id}-n${at}`, { nodeName }, { labels: { app: id, version } })),
      ),
      create(pod(id, { nodeSelector: { [hostname]: node }, ...spec }, { labels })),
    ];
  },
});

export const scenarios = [volumeCases, topologyCases];
