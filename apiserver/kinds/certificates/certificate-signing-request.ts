// Strategy for CertificateSigningRequest (CSR). The server records the requester, and the spec is
// immutable. Approval and denial are written only through /approval, and the certificate only
// through /status. Neither can be removed.
import { ownValue } from '../../apimachinery/json/json.ts';
import { stringOrEmpty, type JsonObject, type KubeObject } from '../../apimachinery/kube-object.ts';
import { pemBlocks } from '../../apimachinery/pem.ts';
import {
  ageColumn,
  column,
  findCondition,
  nameColumn,
  scalarAt,
  stringCell,
} from '../columns/cells.ts';
import { humanDuration } from '../columns/duration.ts';
import type { Kind } from '../kind.ts';
import type { StrategyContext } from '../resource.ts';
import { isCertificateRequest } from '../../pki/csr.ts';
import { validateIssuedCertificate } from '../validation/certificate-data.ts';
import {
  createValidator,
  createUpdateValidator,
  objectValidator,
  ifSet,
  eachItem,
  mustBeNonEmpty,
  type ObjectValidator,
  evenIfUnset,
  unique,
} from '../validation/validators.ts';
import {
  getObject,
  getObjects,
  copyField,
  getOrCreateObject,
  getInt,
  isSet,
  getString,
} from '../../apimachinery/field-accessors.ts';
import { signerName } from '../validation/signer-name.ts';
import { clearStatus, keepStatus } from '../validation/status.ts';
import { atLeast, oneOf, stringWhere } from '../validation/value-validators.ts';
import { previouslyInvalid, untouched } from '../validation/ratcheting.ts';

function prepareForCreate(request: KubeObject, context: StrategyContext): void {
  clearStatus()(request);
  const spec = getOrCreateObject(request, 'spec');
  const { requester } = context;
  spec['username'] = requester?.name ?? context.user;
  for (const key of ['uid', 'groups', 'extra']) Reflect.deleteProperty(spec, key);
  if (requester === undefined) return;
  if (requester.uid !== '') spec['uid'] = requester.uid;
  if (requester.groups.length > 0) spec['groups'] = [...requester.groups];
  const extra = Object.entries(requester.extra);
  if (extra.length > 0)
    spec['extra'] = Object.fromEntries(extra.map(([key, values]) => [key, [...values]]));
}

const spec = objectValidator({
  request: (value, ctx) => {
    const [block] = pemBlocks(Buffer.from(stringOrEmpty(value), 'base64').toString('latin1'));
    if (block?.label !== 'CERTIFICATE REQUEST')
      ctx.invalid('', value ?? null, 'PEM block type must be CERTIFICATE REQUEST');
    else if (!isCertificateRequest(Buffer.from(block.content, 'base64')))
      ctx.invalid('', value ?? null, 'x509: malformed certificate request');
  },
  usages: mustBeNonEmpty(eachItem(unique)),
  signerName: [
    signerName,
    stringWhere(
      (name) => name !== 'kubernetes.io/legacy-unknown',
      'the legacy signerName is not allowed via this API version',
    ),
  ],
  expirationSeconds: ifSet(
    atLeast(600, 'may not specify a duration less than 600 seconds (10 minutes)'),
  ),
});

const getConditions = (request: JsonObject): readonly JsonObject[] =>
  getObjects(request, 'status', 'conditions');
const conditionsOfType = (request: JsonObject, type: string): readonly JsonObject[] =>
  getConditions(request).filter((condition) => getString(condition, 'type') === type);

const approvalTypes = ['Approved', 'Denied'] as const;
const terminalTypes = [...approvalTypes, 'Failed'] as const;
const isTerminal = (type: string): boolean => terminalTypes.some((terminal) => terminal === type);

/**
 * Fills in missing condition timestamps. A condition whose status has not changed keeps its
 * `lastTransitionTime`.
 */
export function populateConditionTimestamps(
  request: KubeObject,
  old: KubeObject,
  now: string,
): void {
  const conditionKey = (condition: JsonObject): string =>
    `${getString(condition, 'type')}=${getString(condition, 'status')}`;
  // The list is reversed, so that the first of several conditions with the same key is used.
  const before = new Map(
    getConditions(old)
      .toReversed()
      .map((condition) => [conditionKey(condition), getString(condition, 'lastTransitionTime')]),
  );
  for (const condition of getConditions(request)) {
    if (getString(condition, 'lastUpdateTime') === '') condition['lastUpdateTime'] = now;
    if (getString(condition, 'lastTransitionTime') !== '') continue;
    condition['lastTransitionTime'] = before.get(conditionKey(condition)) || now;
  }
}

const terminalStatus = mustBeNonEmpty(oneOf('True'));
const anyStatus = mustBeNonEmpty(oneOf('False', 'True', 'Unknown'));
const conflictingTypes: Readonly<Record<string, string>> = {
  Approved: 'Denied',
  Denied: 'Approved',
};

const checkConditions: ObjectValidator<KubeObject> = (request, ctx) => {
  const seen = new Set<string>();
  let conflictType = '';
  ctx.each('status.conditions', getConditions(request), (condition, ctx) => {
    const type = getString(condition, 'type');
    ctx.check('type', type, mustBeNonEmpty());
    ctx.check('status', condition['status'], isTerminal(type) ? terminalStatus : anyStatus);
    const conflicting = ownValue(conflictingTypes, type);
    if (conflicting !== undefined && seen.has(conflicting)) conflictType = type;
    if (seen.has(type)) ctx.duplicate('type', type);
    seen.add(type);
  });
  if (conflictType !== '')
    ctx.invalid(
      'status.conditions',
      conflictType,
      'Approved and Denied conditions are mutually exclusive',
    );
  for (const type of terminalTypes)
    if (conditionsOfType(request, type).length < conditionsOfType(ctx.old, type).length)
      ctx.forbidden('status.conditions', `updates may not remove a condition of type "${type}"`);
};

/** Validates an update to /approval, which changes only the conditions. */
export const validateApproval = createUpdateValidator(checkConditions);

/**
 * /status cannot change Approved or Denied conditions. If their number is unchanged, the old ones
 * are restored. Otherwise validation rejects the update.
 */
function prepareForStatusUpdate(
  request: KubeObject,
  old: KubeObject,
  { now }: StrategyContext,
): void {
  const status = getObject(request, 'status');
  for (const type of approvalTypes) {
    const before = conditionsOfType(old, type);
    if (status === undefined || conditionsOfType(request, type).length !== before.length) continue;
    const oldConditions = [...before];
    status['conditions'] = getConditions(request).map((condition) =>
      getString(condition, 'type') === type
        ? { ...(oldConditions.shift() ?? condition) }
        : condition,
    );
    if (getConditions(request).length === 0) Reflect.deleteProperty(status, 'conditions');
  }
  populateConditionTimestamps(request, old, now);
}

const checkNoApprovalAdded: ObjectValidator<KubeObject> = (request, ctx) => {
  for (const type of approvalTypes)
    if (conditionsOfType(request, type).length > conditionsOfType(ctx.old, type).length)
      ctx.forbidden('status.conditions', `updates may not add a condition of type "${type}"`);
};

const checkCertificate: ObjectValidator<KubeObject> = (request, ctx) => {
  const before = getString(ctx.old, 'status', 'certificate');
  const after = getString(request, 'status', 'certificate');
  if (after === before) return;
  const error = validateIssuedCertificate(after);
  if (error !== undefined) ctx.invalid('status.certificate', '<certificate data>', error);
  if (before !== '')
    ctx.forbidden('status.certificate', 'updates may not modify existing certificate content');
};

function formatCsrStatus(request: JsonObject): string {
  const hasCondition = (type: string): boolean => findCondition(request, type) !== undefined;
  const states = [
    hasCondition('Denied') ? 'Denied' : hasCondition('Approved') ? 'Approved' : 'Pending',
  ];
  if (hasCondition('Failed')) states.push('Failed');
  if (scalarAt(request, 'status', 'certificate') !== '') states.push('Issued');
  return states.join(',');
}

export const certificateSigningRequest: Kind = {
  shortNames: ['csr'],
  columns: [
    nameColumn,
    ageColumn,
    column('SignerName', 'Name of the requested signer.', stringCell('spec.signerName', '<none>')),
    column('Requestor', 'User that created the request.', 'spec.username'),
    column('RequestedDuration', 'Requested validity period of the certificate.', (item) =>
      isSet(item, 'spec', 'expirationSeconds')
        ? humanDuration(getInt(item, 'spec', 'expirationSeconds') * 1000)
        : '<none>',
    ),
    column('Condition', 'Pending, Approved, Denied, Failed, Issued.', formatCsrStatus),
  ],
  selectableFields: { 'spec.signerName': { whenUnset: '' } },

  nameFormat: 'path-segment',
  prepareForCreate,
  hasImmutableSpec: true,
  prepareForUpdate: (request, old) => {
    copyField(request, old, 'spec');
    keepStatus(request, old);
  },
  validate: createValidator({ spec: evenIfUnset(spec) }),
  prepareForStatusUpdate,
  validateStatusUpdate: createUpdateValidator(
    checkConditions,
    checkNoApprovalAdded,
    checkCertificate,
  ),
  ratchets: [
    previouslyInvalid(/^spec\.usages\[\d+\]$/),
    previouslyInvalid(/^spec\.signerName$/, /legacy signerName/),
    previouslyInvalid(/^status\.conditions\b/),
    untouched(/^(status\.certificate)$/),
  ],
};
