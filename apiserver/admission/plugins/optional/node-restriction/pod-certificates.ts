// The NodeRestriction rule for PodCertificateRequests. A signer trusts the names and UIDs in a
// request, so a kubelet may only create one that describes a Pod on its own Node.
import { errorMessage } from '../../../../../runtime/text/error-message.ts';
import { quote } from '../../../../apimachinery/api-error.ts';
import { getObjects, getString } from '../../../../apimachinery/field-accessors.ts';
import type { KubeObject } from '../../../../apimachinery/kube-object.ts';
import { unclassifiedError } from '../../../plugin-helpers.ts';
import { getEntryOrThrow, type NodeRuleContext } from './types.ts';

/** A mismatch that an outdated cache can cause is a 500, so that the kubelet tries again. */
export async function checkPodCertificateRequest(context: NodeRuleContext): Promise<void> {
  const { request, node, deny } = context;
  const { operation, subresource, namespace = '', object } = request;
  if (operation !== 'CREATE') throw deny(`unexpected operation ${operation}`);
  if (subresource !== undefined) throw deny(`unexpected subresource ${subresource}`);
  const named = (field: string): string => getString(object, 'spec', field);
  if (named('nodeName') !== node)
    throw deny(
      `PodCertificateRequest.Spec.NodeName=${quote(named('nodeName'))}, which is not the requesting node ${quote(node)}`,
    );
  const podPath = `${namespace}/${named('podName')}`;
  const subject = `PodCertificateRequest for pod ${quote(podPath)}`;

  const nodeUid = uidOf(await readNamed(context, 'node', node));
  if (named('nodeUID') !== nodeUid)
    throw unclassifiedError(
      `${subject} names node UID ${quote(named('nodeUID'))}, inconsistent with the running node (${quote(nodeUid)})`,
    );
  const pod = await readNamed(context, 'pod', podPath);
  if (named('podUID') !== uidOf(pod))
    throw unclassifiedError(
      `${subject} contains pod UID (${quote(named('podUID'))}) which differs from running pod ${quote(uidOf(pod))}`,
    );
  if (getString(pod, 'spec', 'nodeName') !== node)
    throw deny(`pod ${quote(podPath)} is not running on node ${quote(node)}`);
  if (pod.metadata.annotations?.['kubernetes.io/config.mirror'] !== undefined)
    throw deny(`pod ${quote(podPath)} is a mirror pod`);
  const account = getString(pod, 'spec', 'serviceAccountName');
  if (named('serviceAccountName') !== account)
    throw deny(
      `${subject} contains serviceAccountName (${quote(named('serviceAccountName'))}) that differs from running pod (${quote(account)})`,
    );
  const accountUid = uidOf(await readNamed(context, 'serviceaccount', `${namespace}/${account}`));
  if (named('serviceAccountUID') !== accountUid)
    throw unclassifiedError(
      `${subject} names service account UID ${quote(named('serviceAccountUID'))}, which differs from the running service account (${quote(accountUid)})`,
    );
  const signer = named('signerName');
  if (!mountsSigner(pod, signer) && !(await mayRequestSigner(context, signer)))
    throw deny(`pod ${quote(podPath)} does not mount a certificate of signer ${quote(signer)}`);
}

const uidOf = ({ metadata }: KubeObject): string => metadata.uid ?? '';

async function readNamed(
  context: NodeRuleContext,
  singular: string,
  path: string,
): Promise<KubeObject> {
  try {
    return (await getEntryOrThrow(context, `${singular}s`, path)).read();
  } catch (error) {
    throw unclassifiedError(
      `while retrieving ${singular} ${quote(path)} named in the PodCertificateRequest: ${errorMessage(error)}`,
    );
  }
}

const mountsSigner = (pod: KubeObject, signer: string): boolean =>
  getObjects(pod, 'spec', 'volumes')
    .flatMap((volume) => getObjects(volume, 'projected', 'sources'))
    .some((source) => getString(source, 'podCertificate', 'signerName') === signer);

/** As for the audiences of tokens, the resource of this permission is the name in question. */
async function mayRequestSigner(
  { authorizer, request }: NodeRuleContext,
  signer: string,
): Promise<boolean> {
  const resource = {
    group: 'certificates.k8s.io',
    version: 'v1',
    plural: signer,
    subresource: '',
    namespace: request.namespace ?? '',
    name: getString(request.object, 'spec', 'serviceAccountName'),
  };
  const verb = 'request-podcertificate-signer';
  return (await authorizer.authorize({ user: request.user, verb, resource, path: '' })).allowed;
}
