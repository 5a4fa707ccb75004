// Publishes the CA that verifies the API server as a ClusterTrustBundle, which Pods can mount by
// the signer name kubernetes.io/kube-apiserver-serving. The bundle's name is a hash of its content,
// so a new CA gets a new bundle, and the signer's other bundles are deleted after it exists.
import { createHash } from 'node:crypto';
import { getString } from '../../apiserver/apimachinery/field-accessors.ts';
import { pemBlocks } from '../../apiserver/apimachinery/pem.ts';
import { bundleNamePrefix } from '../../apiserver/kinds/certificates/cluster-trust-bundle.ts';
import { parseCertificate } from '../../apiserver/kinds/validation/certificate-data.ts';
import { controllerClient, ignoreNotFoundOrConflict, objectRef } from '../framework/client.ts';
import { stopOnAbort } from '../framework/leader-election.ts';
import { listerFor, resourceFor } from '../framework/listed-kinds.ts';
import type { ControllerContext } from '../framework/types.ts';
import { WorkQueue } from '../../runtime/concurrency/work-queue.ts';

const account = 'kube-apiserver-serving-clustertrustbundle-publisher';
export const trustBundlePublisherName = `${account}-controller`;

const apiVersion = 'certificates.k8s.io/v1';
const kind = 'ClusterTrustBundle';
const signerName = 'kubernetes.io/kube-apiserver-serving';

export async function startTrustBundlePublisher(context: ControllerContext): Promise<void> {
  const { api, rootCa, signal } = context;
  if (rootCa === undefined || !api.release.serves(apiVersion, kind)) return;
  const queue = new WorkQueue(() => publish(context, trustAnchorsOf(rootCa.bundle)), context, 1);
  const enqueue = (): void => {
    queue.add(signerName, undefined);
  };
  stopOnAbort(signal, rootCa.onChange(enqueue));
  await listerFor(api, kind).watch({ signal, onChange: enqueue }).synced;
  enqueue();
}

/** A bundle may only hold distinct CA certificates, while a CA file may hold any. */
function trustAnchorsOf(pem: string): string {
  const anchors = [...pemBlocks(pem)].filter(({ text }) => parseCertificate(text)?.ca === true);
  return [...new Set(anchors.map(({ text }) => `${text}\n`))].join('');
}

async function publish({ api }: ControllerContext, trustBundle: string): Promise<void> {
  if (trustBundle === '') return;
  const client = controllerClient(api, account);
  const hash = createHash('sha256').update(trustBundle).digest('hex').slice(0, 24);
  const name = bundleNamePrefix(signerName) + hash;
  const spec = { signerName, trustBundle };
  const bundles = (await listerFor(api, kind).list())
    .map((entry) => entry.read())
    .filter((bundle) => getString(bundle, 'spec', 'signerName') === signerName);
  const current = bundles.find(({ metadata }) => metadata.name === name);
  if (current === undefined) await client.create({ apiVersion, kind, metadata: { name }, spec });
  else if (getString(current, 'spec', 'trustBundle') !== trustBundle)
    await client.update({ ...current, spec });
  for (const { metadata } of bundles.filter((bundle) => bundle !== current))
    await ignoreNotFoundOrConflict(
      client.delete(objectRef(resourceFor(api, kind), undefined, metadata.name ?? '')),
    );
}
