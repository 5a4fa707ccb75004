// Strategy for CertificateSigningRequest (CSR). The server records the requester, and the spec is
// immutable. Approval and denial are written only through /approval, and the certificate only
// through /status. Neither can be removed.
import { ownValue } from '../../apimachinery/json/json.js';
import type { JsonObject, KubeObject } from '../../apimachinery/kube-object.js';
import { pemBlocks } from '../../apimachinery/pem.js';
import { ageColumn, column, conditionOf, nameColumn, textAt, textOf } from '../columns/cells.js';
import { humanDuration } from '../columns/duration.js';
import type { Kind } from '../kind.js';
import type { StrategyContext } from '../resource.js';
import { isCertificateRequest } from '../../pki/csr.js';
import { certificateProblem } from '../validation/certificate-data.js';
import {
  against,
  againstOld,
  facts,
  given,
  list,
  required,
  type Rule,
  struct,
  unique,
} from '../validation/validators.js';
import {
  asText,
  child,
  children,
  copyField,
  ensure,
  integer,
  isSet,
  text,
} from '../validation/field-accessors.js';
import { signerName } from '../validation/signer-name.js';
import { clearStatus, keepStatus } from '../validation/status.js';
import { atLeast, oneOf, textThat } from '../validation/value-validators.js';

function prepareForCreate(request: KubeObject, context: StrategyContext): void {
  clearStatus()(request);
  const spec = ensure(request, 'spec');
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

const spec = facts({
  request: (value, at) => {
    const [block] = pemBlocks(Buffer.from(asText(value), 'base64').toString('latin1'));
    if (block?.label !== 'CERTIFICATE REQUEST')
      at.invalid('', value ?? null, 'PEM block type must be CERTIFICATE REQUEST');
    else if (!isCertificateRequest(Buffer.from(block.content, 'base64')))
      at.invalid('', value ?? null, 'x509: malformed certificate request');
  },
  usages: required(list(unique)),
  signerName: [
    signerName,
    textThat(
      (name) => name !== 'kubernetes.io/legacy-unknown',
      'the legacy signerName is not allowed via this API version',
    ),
  ],
  expirationSeconds: given(
    atLeast(600, 'may not specify a duration less than 600 seconds (10 minutes)'),
  ),
});

const conditionsOf = (request: JsonObject): readonly JsonObject[] =>
  children(request, 'status', 'conditions');
const ofType = (request: JsonObject, type: string): readonly JsonObject[] =>
  conditionsOf(request).filter((condition) => text(condition, 'type') === type);

const decisions = ['Approved', 'Denied'] as const;
const final = [...decisions, 'Failed'] as const;
const isFinal = (type: string): boolean => final.some((it) => it === type);

/**
 * Fills in missing condition timestamps. A condition whose status has not changed keeps its
 * `lastTransitionTime`.
 */
export function stampConditions(request: KubeObject, old: KubeObject, now: string): void {
  const meaningOf = (condition: JsonObject): string =>
    `${text(condition, 'type')}=${text(condition, 'status')}`;
  const before = new Map(
    conditionsOf(old)
      .toReversed()
      .map((condition) => [meaningOf(condition), text(condition, 'lastTransitionTime')]),
  );
  for (const condition of conditionsOf(request)) {
    if (text(condition, 'lastUpdateTime') === '') condition['lastUpdateTime'] = now;
    if (text(condition, 'lastTransitionTime') !== '') continue;
    condition['lastTransitionTime'] = before.get(meaningOf(condition)) || now;
  }
}

const finalStatus = required(oneOf('True'));
const anyStatus = required(oneOf('False', 'True', 'Unknown'));
const rivals: Readonly<Record<string, string>> = { Approved: 'Denied', Denied: 'Approved' };

const checkConditions: Rule<KubeObject> = (request, at) => {
  const seen = new Set<string>();
  let second = '';
  at.each('status.conditions', conditionsOf(request), (condition, at) => {
    const type = text(condition, 'type');
    at.check('type', type, required());
    at.check('status', condition['status'], isFinal(type) ? finalStatus : anyStatus);
    const rival = ownValue(rivals, type);
    if (rival !== undefined && seen.has(rival)) second = type;
    if (seen.has(type)) at.duplicate('type', type);
    seen.add(type);
  });
  if (second !== '')
    at.invalid(
      'status.conditions',
      second,
      'Approved and Denied conditions are mutually exclusive',
    );
  for (const type of final)
    if (ofType(request, type).length < ofType(at.scope, type).length)
      at.forbidden('status.conditions', `updates may not remove a condition of type "${type}"`);
};

/** Validates an update to /approval, which changes only the conditions. */
export const validateApproval = againstOld(checkConditions);

/**
 * /status cannot change Approved or Denied conditions. If their number is unchanged, the old ones
 * are restored. Otherwise validation rejects the update.
 */
function prepareForStatusUpdate(
  request: KubeObject,
  old: KubeObject,
  { now }: StrategyContext,
): void {
  const status = child(request, 'status');
  for (const type of decisions) {
    const before = ofType(old, type);
    if (status === undefined || ofType(request, type).length !== before.length) continue;
    const kept = [...before];
    status['conditions'] = conditionsOf(request).map((condition) =>
      text(condition, 'type') === type ? { ...(kept.shift() ?? condition) } : condition,
    );
    if (conditionsOf(request).length === 0) Reflect.deleteProperty(status, 'conditions');
  }
  stampConditions(request, old, now);
}

const checkDecisionsKept: Rule<KubeObject> = (request, at) => {
  for (const type of decisions)
    if (ofType(request, type).length > ofType(at.scope, type).length)
      at.forbidden('status.conditions', `updates may not add a condition of type "${type}"`);
};

const checkCertificate: Rule<KubeObject> = (request, at) => {
  const before = text(at.scope, 'status', 'certificate');
  const after = text(request, 'status', 'certificate');
  if (after === before) return;
  const problem = certificateProblem(after);
  if (problem !== undefined) at.invalid('status.certificate', '<certificate data>', problem);
  if (before !== '')
    at.forbidden('status.certificate', 'updates may not modify existing certificate content');
};

function requestState(request: JsonObject): string {
  const has = (type: string): boolean => conditionOf(request, type) !== undefined;
  const words = [has('Denied') ? 'Denied' : has('Approved') ? 'Approved' : 'Pending'];
  if (has('Failed')) words.push('Failed');
  if (textAt(request, 'status', 'certificate') !== '') words.push('Issued');
  return words.join(',');
}

export const certificateSigningRequest: Kind = {
  shortNames: ['csr'],
  columns: [
    nameColumn,
    ageColumn,
    column('SignerName', 'Name of the requested signer.', textOf('spec.signerName', '<none>')),
    column('Requestor', 'User that created the request.', 'spec.username'),
    column('RequestedDuration', 'Requested validity period of the certificate.', (item) =>
      isSet(item, 'spec', 'expirationSeconds')
        ? humanDuration(integer(item, 'spec', 'expirationSeconds') * 1000)
        : '<none>',
    ),
    column('Condition', 'Pending, Approved, Denied, Failed, Issued.', requestState),
  ],
  selectableFields: { 'spec.signerName': '' },

  name: 'path-segment',
  prepareForCreate,
  keepsSpec: true,
  prepareForUpdate: (request, old) => {
    copyField(request, old, 'spec');
    keepStatus(request, old);
  },
  validate: against({ spec: struct(spec) }),
  prepareForStatusUpdate,
  validateStatusUpdate: againstOld(checkConditions, checkDecisionsKept, checkCertificate),
};
