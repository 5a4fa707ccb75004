// Automatically approves kubelet client CSRs, for bootstrap and renewal, if the requesting user is
// authorized. Equivalent to kube-controller-manager's CSR approving controller.
import type { Attributes } from '../../auth/authorization/authorizer.js';
import { getObject, getString, getStrings } from '../../kinds/validation/field-accessors.js';
import {
  csrApprovalSubresources,
  type CsrApprovalSubresource,
} from '../../kinds/validation/kubelet-certificate.js';
import { kubeletClientSigner } from '../../kinds/validation/signer-name.js';
import type { KubeObject } from '../../apimachinery/kube-object.js';
import { formatTime } from '../../apimachinery/time.js';
import type { UserInfo } from '../../apimachinery/user-info.js';
import { parseCsr } from '../../pki/csr.js';
import type { ControllerContext } from '../framework/types.js';
import { controllerClient } from '../framework/client.js';
import {
  updateCsr,
  watchCsrs,
  certificatesGroup,
  hasCsrCondition,
  addCsrCondition,
} from './csr-helpers.js';
import { validateCsrForSigner } from './signers.js';

const messages: Readonly<Record<CsrApprovalSubresource, string>> = {
  selfnodeclient: 'Auto approving self kubelet client certificate after SubjectAccessReview.',
  nodeclient: 'Auto approving kubelet client certificate after SubjectAccessReview.',
};

/**
 * Returns the requester's `extra` attributes. An authorizer may depend on them, and a scoped token
 * must not obtain an unrestricted certificate.
 */
const getRequesterExtra = (request: KubeObject): UserInfo['extra'] =>
  Object.fromEntries(
    Object.keys(getObject(request, 'spec', 'extra') ?? {}).map((key) => [
      key,
      getStrings(request, 'spec', 'extra', key),
    ]),
  );

export const csrApproverName = 'certificatesigningrequest-approving-controller';

export async function startCsrApprover(context: ControllerContext): Promise<void> {
  const { deps, clock } = context;
  const client = controllerClient(deps, 'certificate-controller');
  await watchCsrs(context, async (request) => {
    if (getString(request, 'spec', 'signerName') !== kubeletClientSigner) return;
    if (hasCsrCondition(request, 'Approved') || hasCsrCondition(request, 'Denied')) return;
    const x509Request = parseCsr(
      Buffer.from(getString(request, 'spec', 'request'), 'base64').toString('latin1'),
    );
    const usages = getStrings(request, 'spec', 'usages');
    if (
      x509Request === undefined ||
      validateCsrForSigner(kubeletClientSigner, x509Request, usages) !== undefined
    )
      return;
    const user = {
      name: getString(request, 'spec', 'username'),
      uid: getString(request, 'spec', 'uid'),
      groups: getStrings(request, 'spec', 'groups'),
      extra: getRequesterExtra(request),
    };
    const isAuthorized = async (subresource: string): Promise<boolean> => {
      const csrResource = {
        group: certificatesGroup,
        version: 'v1',
        plural: 'certificatesigningrequests',
        subresource,
      };
      const target = { ...csrResource, namespace: '', name: '' };
      const attributes: Attributes = { user, verb: 'create', resource: target, path: '' };
      return (await deps.authorizer.authorize(attributes)).allowed;
    };
    let permission: CsrApprovalSubresource | undefined;
    for (const candidate of csrApprovalSubresources(user.name, x509Request))
      if (permission === undefined && (await isAuthorized(candidate))) permission = candidate;
    if (permission === undefined) return;
    const approvedCondition = {
      type: 'Approved',
      reason: 'AutoApproved',
      message: messages[permission],
    };
    await updateCsr(client, request, 'approval', (current) => {
      if (hasCsrCondition(current, 'Denied') || hasCsrCondition(current, 'Approved')) return false;
      addCsrCondition(current, approvedCondition, formatTime(clock.now()));
      return true;
    });
  });
}
