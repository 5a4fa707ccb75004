// Runs a Deployment and a Service for each WebApp, and rolls out when its Secret changes.
import { createHash } from 'node:crypto';
import {
  ApiError,
  connect,
  defineController,
  defineKind,
  generationChanged,
  keyOf,
  kinds,
  runControllers,
  setCondition,
  type ConditionUpdate,
  type ControllerContext,
  type MetaV1,
  type Typed,
  type TypedClient,
} from 'frontdesk/client';

interface WebApp {
  spec: { image: string; replicas: number; secretName: string };
  status?: { conditions?: MetaV1.Condition[] };
}
const WebApp = defineKind<WebApp>({ apiVersion: 'example.com/v1', kind: 'WebApp' });
const finalizer = 'example.com/route';

async function reconcile(
  client: TypedClient,
  app: Typed<WebApp>,
  context: ControllerContext,
): Promise<void> {
  const { signal, recordEvent } = context;
  const { name, namespace, uid, resourceVersion, generation, finalizers = [] } = app.metadata;
  // The route is in the controller's namespace, where the WebApp cannot be its owner.
  const route = { ...kinds.ConfigMap, metadata: { name: `route-${uid}` } };

  if (app.metadata.deletionTimestamp !== undefined) {
    if (!finalizers.includes(finalizer)) return;
    await client.delete(route, { signal }).catch((error: unknown) => {
      if (!(error instanceof ApiError && error.code === 404)) throw error;
    });
    const others = finalizers.filter((it) => it !== finalizer);
    await client.patch(app, { metadata: { resourceVersion, finalizers: others } }, { signal });
    return;
  }
  if (!finalizers.includes(finalizer)) {
    const metadata = { resourceVersion, finalizers: [...finalizers, finalizer] };
    await client.patch(app, { metadata }, { signal });
  }
  await client.apply(
    { ...route, data: { service: `${name}.${namespace}` } },
    { force: true, signal },
  );

  const ready = {
    ...(await deploy(client, app, context)),
    type: 'Ready',
    observedGeneration: generation,
  };
  // The UID keeps this status from reaching a new WebApp with the same name.
  await client.change(app, (it) => it.metadata.uid === uid && setCondition(it, ready), {
    subresource: 'status',
    signal,
  });
  if (ready.reason === 'SecretMissing')
    recordEvent(app, {
      type: 'Warning',
      reason: ready.reason,
      message: `Secret ${app.spec.secretName} does not exist`,
    });
}

async function deploy(
  client: TypedClient,
  app: Typed<WebApp>,
  { cache, signal }: ControllerContext,
): Promise<Omit<ConditionUpdate, 'type'>> {
  const { name, namespace, uid } = app.metadata;
  const { image, replicas, secretName } = app.spec;
  const secret = cache.get({ ...kinds.Secret, name: secretName, namespace });
  if (secret === undefined) return { status: 'False', reason: 'SecretMissing' };

  const labels = { 'example.com/webapp': name };
  const metadata = {
    name,
    namespace,
    ownerReferences: [{ ...WebApp, name, uid, controller: true }],
  };
  // A new annotation changes the Pod template, which starts a rollout.
  const hash = createHash('sha256')
    .update(JSON.stringify(secret.data ?? {}))
    .digest('hex');
  const template = {
    metadata: { labels, annotations: { 'example.com/secret-hash': hash } },
    spec: { containers: [{ name: 'app', image, envFrom: [{ secretRef: { name: secretName } }] }] },
  };
  const options = { force: true, signal };
  const deployment = await client.apply(
    {
      ...kinds.Deployment,
      metadata,
      spec: { replicas, selector: { matchLabels: labels }, template },
    },
    options,
  );
  await client.apply(
    { ...kinds.Service, metadata, spec: { selector: labels, ports: [{ port: 80 }] } },
    options,
  );

  const {
    observedGeneration,
    updatedReplicas = 0,
    unavailableReplicas = 0,
  } = deployment.status ?? {};
  const isCurrent = observedGeneration === deployment.metadata.generation;
  return isCurrent && updatedReplicas === replicas && unavailableReplicas === 0
    ? { status: 'True', reason: 'Available' }
    : { status: 'False', reason: 'Progressing' };
}

// CommonJS has no top-level await, so this function lets a bundler write either format.
async function main(): Promise<void> {
  const stop = new AbortController();
  for (const name of ['SIGINT', 'SIGTERM']) process.once(name, () => stop.abort());
  const client = await connect({ fieldManager: 'webapp-controller' });
  const { HEALTH_PORT } = process.env;

  const webApps = defineController({
    for: { ...WebApp, filter: generationChanged },
    owns: [kinds.Deployment, kinds.Service],
    indexes: {
      bySecret: ({ metadata, spec }) => [`${metadata.namespace}/${spec.secretName}`],
      byRoute: ({ metadata }) => [`route-${metadata.uid}`],
    },
    watches: [
      { ...kinds.Secret, map: (secret, { cache }) => cache.byIndex('bySecret', keyOf(secret)) },
      {
        ...kinds.ConfigMap,
        map: (route, { cache }) => cache.byIndex('byRoute', route.metadata.name),
      },
    ],
    reconcile: (app, context) => reconcile(client, app, context),
  });

  await runControllers(client, {
    controllers: [webApps],
    leaderElection: { name: 'webapp-controller' },
    healthPort: HEALTH_PORT ? Number(HEALTH_PORT) : undefined,
    signal: stop.signal,
  });
}

// A rejection ends the process, which it must after the loss of the Lease.
void main();
