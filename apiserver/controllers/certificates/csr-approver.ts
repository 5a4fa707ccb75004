// Automatically approves kubelet client CSRs, for bootstrap and renewal, if the requesting user is
// authorized. Equivalent to kube-controller-manager's CSR approving controller.
import type { Attributes } from '../../auth/authorization/authorizer.js';
import { child, text, texts } from '../../kinds/validation/field-accessors.js';
import {
  rightsToCertificate,
  type CertificateRight,
} from '../../kinds/validation/kubelet-certificate.js';
import { kubeletClient } from '../../kinds/validation/signer-name.js';
import type { KubeObject } from '../../apimachinery/kube-object.js';
import { formatTime } from '../../apimachinery/time.js';
import type { UserInfo } from '../../apimachinery/user-info.js';
import { readCertificateRequest } from '../../pki/csr.js';
import type { ControllerContext } from '../framework/types.js';
import { controllerClient } from '../framework/client.js';
import {
  changeRequest,
  followRequests,
  group,
  hasCondition,
  withCondition,
} from './csr-helpers.js';
import { refusalOf } from './signers.js';

const messages: Readonly<Record<CertificateRight, string>> = {
  selfnodeclient: 'Auto approving self kubelet client certificate after SubjectAccessReview.',
  nodeclient: 'Auto approving kubelet client certificate after SubjectAccessReview.',
};

/**
 * Returns the requester's `extra` attributes. An authorizer may depend on them, and a scoped token
 * must not obtain an unrestricted certificate.
 */
const extraOf = (request: KubeObject): UserInfo['extra'] =>
  Object.fromEntries(
    Object.keys(child(request, 'spec', 'extra') ?? {}).map((key) => [
      key,
      texts(request, 'spec', 'extra', key),
    ]),
  );

export const approvingName = 'certificatesigningrequest-approving-controller';

export async function startApproving(context: ControllerContext): Promise<void> {
  const { rest, clock } = context;
  const client = controllerClient(rest, 'certificate-controller');
  await followRequests(context, async (request) => {
    if (text(request, 'spec', 'signerName') !== kubeletClient) return;
    if (hasCondition(request, 'Approved') || hasCondition(request, 'Denied')) return;
    const asked = readCertificateRequest(
      Buffer.from(text(request, 'spec', 'request'), 'base64').toString('latin1'),
    );
    const usages = texts(request, 'spec', 'usages');
    if (asked === undefined || refusalOf(kubeletClient, asked, usages) !== undefined) return;
    const user = {
      name: text(request, 'spec', 'username'),
      uid: text(request, 'spec', 'uid'),
      groups: texts(request, 'spec', 'groups'),
      extra: extraOf(request),
    };
    const may = async (subresource: string): Promise<boolean> => {
      const about = { group, version: 'v1', plural: 'certificatesigningrequests', subresource };
      const at = { ...about, namespace: '', name: '' };
      const question: Attributes = { user, verb: 'create', resource: at, path: '' };
      return (await rest.authorizer.authorize(question)).allowed;
    };
    let right: CertificateRight | undefined;
    for (const each of rightsToCertificate(user.name, asked))
      if (right === undefined && (await may(each))) right = each;
    if (right === undefined) return;
    const approve = { type: 'Approved', reason: 'AutoApproved', message: messages[right] };
    await changeRequest(client, request, 'approval', (now) => {
      if (hasCondition(now, 'Denied') || hasCondition(now, 'Approved')) return false;
      withCondition(now, approve, formatTime(clock.now()));
      return true;
    });
  });
}
