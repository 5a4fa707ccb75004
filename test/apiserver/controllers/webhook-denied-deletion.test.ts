// Tests namespace, owner and CRD deletion when an admission webhook denies deleting the content.
import { afterEach, describe, expect, it } from '@jest/globals';
import type { Cluster } from '../../../apiserver/index.js';
import { configMap, namespaces, start, widgets } from '../../support/cluster-in-process.js';
import { startWebhook, type WebhookServer } from '../../support/webhook-server.js';

let webhook: WebhookServer | undefined;
afterEach(() => webhook?.close());

/** Starts a cluster with a validating webhook for DELETE of one resource. */
async function startWithDeleteWebhook(
  plural: string,
  isAllowed: () => boolean,
  code = 403,
): Promise<Cluster> {
  webhook = await startWebhook(() => ({
    allowed: isAllowed(),
    status: { code, message: `not yet, says ${webhook?.reviews.length}` },
  }));
  const cluster = await start({ crds: widgets, disableAdmissionPlugins: ['ServiceAccount'] });
  const admin = cluster.client();
  await admin.create({ ...namespaces, metadata: { name: 'team' } });
  await admin.create({
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: 'ValidatingWebhookConfiguration',
    metadata: { name: 'guard' },
    webhooks: [
      {
        name: 'guard.example.com',
        clientConfig: { url: webhook.url, caBundle: webhook.caBundle },
        rules: [
          {
            apiGroups: ['', 'example.com'],
            apiVersions: ['v1'],
            resources: [plural],
            operations: ['DELETE'],
          },
        ],
        sideEffects: 'None',
        admissionReviewVersions: ['v1'],
      },
    ],
  });
  return cluster;
}

interface TerminatingObject {
  readonly metadata: { readonly name: string };
  readonly status: { readonly conditions?: readonly { readonly type: string }[] };
}

describe('an object whose deletion a webhook denies', () => {
  const pod = { apiVersion: 'v1', kind: 'Pod', spec: { containers: [{ name: 'c', image: 'i' }] } };
  it.each([
    ['configmaps', 403, configMap('kept')],
    ['configmaps', 404, configMap('kept')],
    ['configmaps', 409, configMap('kept')],
    ['configmaps', 429, configMap('kept')],
    ['pods', 403, pod],
  ])(
    'blocks namespace deletion with a condition while other content is deleted: %s, %i',
    async (plural, code, object) => {
      let isAllowed = false;
      const admin = (await startWithDeleteWebhook(plural, () => isAllowed, code)).client();
      await admin.create({ ...object, metadata: { name: 'kept', namespace: 'team' } });
      const secrets = { apiVersion: 'v1', kind: 'Secret', namespace: 'team' };
      for (let index = 0; index < 100; index++) {
        await admin.create({ ...secrets, metadata: { name: `s${index}`, namespace: 'team' } });
      }
      await admin.delete({ ...namespaces, name: 'team' });
      const signal = AbortSignal.timeout(10_000);
      for await (const { type, object } of admin.watch<TerminatingObject>(namespaces, { signal })) {
        if (object.metadata.name !== 'team') continue;
        if (type === 'DELETED') break;
        const { conditions } = object.status;
        if (conditions === undefined || isAllowed) continue;
        expect(conditions).toContainEqual(
          expect.objectContaining({
            type: 'NamespaceDeletionContentFailure',
            status: 'True',
            reason: 'ContentDeletionFailed',
            message: expect.stringMatching(
              /^Failed to delete all resource types, 1 remaining: .*admission webhook "guard.example.com" denied the request: not yet/,
            ),
          }),
        );
        expect((await admin.list(secrets)).items).toEqual([]);
        isAllowed = true;
      }
      expect(isAllowed).toBe(true);
      await expect(admin.get({ ...namespaces, name: 'team' })).rejects.toMatchObject({ code: 404 });
    },
  );

  it.each([403, 404, 409])(
    'is garbage collected on a retry after a denial with %i',
    async (code) => {
      let isAllowed = false;
      const admin = (await startWithDeleteWebhook('configmaps', () => isAllowed, code)).client();
      const secret = { apiVersion: 'v1', kind: 'Secret' };
      const owner = await admin.create({ ...secret, metadata: { name: 'o', namespace: 'team' } });
      const ownerReferences = [{ ...secret, name: 'o', uid: owner.metadata.uid }];
      const maps = { apiVersion: 'v1', kind: 'ConfigMap', namespace: 'team' };
      await admin.create({
        ...maps,
        metadata: { name: 'owned', namespace: 'team', ownerReferences },
      });
      await admin.delete(owner);
      while (webhook?.reviews.length === 0) await new Promise(setImmediate);
      expect((await admin.get({ ...maps, name: 'owned' })).metadata.name).toBe('owned');
      isAllowed = true;
      const signal = AbortSignal.timeout(10_000);
      for await (const { type, object } of admin.watch<TerminatingObject>(maps, { signal }))
        if (type === 'DELETED' && object.metadata.name === 'owned') break;
      await expect(admin.get({ ...maps, name: 'owned' })).rejects.toMatchObject({ code: 404 });
    },
  );

  it('is deleted with its CRD without calling the webhook', async () => {
    const admin = (await startWithDeleteWebhook('widgets', () => false)).client();
    const widget = { apiVersion: 'example.com/v1', kind: 'Widget' };
    await admin.create({ ...widget, metadata: { name: 'small', namespace: 'team' } });
    const crdKind = { apiVersion: widgets.apiVersion, kind: widgets.kind };
    await admin.delete({ ...crdKind, name: widgets.metadata.name });
    const signal = AbortSignal.timeout(10_000);
    for await (const { type } of admin.watch(crdKind, { signal })) if (type === 'DELETED') break;
    expect((await admin.list(crdKind)).items).toEqual([]);
    expect(webhook?.reviews).toEqual([]);
  });
});
