// Collects the audit data of one request and serializes it as an audit.k8s.io/v1 Event.
import type { Status } from '../../apimachinery/api-error.js';
import { stringifyJson } from '../../apimachinery/json/json.js';
import { isJsonObject, type Json } from '../../apimachinery/kube-object.js';
import {
  metadataText,
  textWithoutManagedFields,
} from '../../apimachinery/json/metadata-offsets.js';
import { formatMicroTime } from '../../apimachinery/time.js';
import { unauthenticatedGroup, type UserInfo } from '../../apimachinery/user-info.js';
import type { ListPage } from '../../storage/cache/watch-cache-types.js';
import type { ListForm } from '../response/list-body.js';
import type { AuditNotes, Call } from '../request-context.js';
import type { HttpRequest } from '../transport/types.js';
import type { RequestInfo } from '../filters/request-info.js';
import type { AuditLog } from './audit-log.js';
import type { Auditing, AuditStage } from './policy.js';
import { sourceIps, type Source } from './source-ips.js';

/**
 * Larger than any request body or stored object, while two of them still fit in the queue of a
 * backlogged AuditLog. Larger objects are omitted and marked with the annotation of
 * kube-apiserver's truncating backend.
 */
const bodyBytesMax = 3.5 * 1024 * 1024;
/** Limits client-controlled strings, which could otherwise flood the log. */
const textLengthMax = 1024;
const truncated = 'audit.k8s.io/truncated';

/** The request fields that an event needs, for both network and loopback requests. */
export type Audited = Pick<
  Call,
  | 'auditId'
  | 'user'
  | 'impersonator'
  | 'userAgent'
  | 'isAllowed'
  | 'code'
  | 'receivedAtMs'
  | 'clock'
> & { readonly request: Source & Pick<HttpRequest, 'url'> };

export class AuditRecord implements AuditNotes {
  readonly auditing: Auditing;
  readonly #annotations: Record<string, string> = {};
  #requestObject: string | undefined;
  #responseObject: string | undefined;
  #status: Status | undefined;
  #answer: Uint8Array | undefined;
  #sentVersion: string | undefined;
  #sentName: string | undefined;
  readonly #info: RequestInfo;

  constructor(auditing: Auditing, info: RequestInfo) {
    this.auditing = auditing;
    this.#info = info;
  }

  /** Adds an annotation. The first value for a key wins. */
  annotate(key: string, value: string): void {
    this.#annotations[key] ??= value;
  }

  /**
   * Records the decoded request body, so that whitespace, YAML or unknown fields cannot hide
   * anything from the log's reader.
   */
  sent(value: Json): void {
    const { level, omitsManagedFields } = this.auditing;
    this.#sentVersion ??= ofMetadata(value, 'resourceVersion');
    this.#sentName ??= ofMetadata(value, 'name');
    if (level !== 'Request' && level !== 'RequestResponse') return;
    const text = stringifyJson(omitsManagedFields ? withoutManagedFields(value) : value);
    if (this.#fits(Buffer.byteLength(text))) this.#requestObject ??= text;
  }

  answered(object: Uint8Array): void {
    this.#answer = object;
    if (this.auditing.level === 'RequestResponse' && this.#fits(object.length))
      this.#responseObject = this.#textOf(object);
  }

  answeredList({ kind, apiVersion, itemStart }: ListForm, { revision, entries }: ListPage): void {
    if (this.auditing.level !== 'RequestResponse') return;
    const texts: string[] = [];
    let size = 0;
    for (const { bytes } of entries) {
      size += bytes.length + 1;
      if (!this.#fits(size)) return;
      texts.push(`{${this.#textOf(bytes).slice(itemStart + 1)}`);
    }
    const head = { kind, apiVersion, metadata: { resourceVersion: String(revision) } };
    this.#responseObject = `${JSON.stringify(head).slice(0, -1)},"items":[${texts.join()}]}`;
  }

  #textOf(object: Uint8Array): string {
    return this.auditing.omitsManagedFields
      ? textWithoutManagedFields(object)
      : Buffer.from(object).toString();
  }

  answeredStatus(status: Status): void {
    this.#status = status;
    if (this.auditing.level === 'RequestResponse') this.#responseObject = JSON.stringify(status);
  }

  #fits(bytes: number): boolean {
    if (bytes > bodyBytesMax) this.annotate(truncated, 'true');
    return bytes <= bodyBytesMax;
  }

  line(call: Audited, stage: AuditStage, log: AuditLog): string {
    const objects = stage === 'RequestReceived' ? '' : this.#objects();
    const isPadded = isLongForNothing(call);
    const isCut = objects.length > (isPadded ? textLengthMax : log.room);
    if (isCut) this.annotate(truncated, 'true');
    const event = JSON.stringify(
      this.#eventOf(call, stage, log),
      isPadded ? withoutPadding : undefined,
    );
    return `${event.slice(0, -1)}${isCut ? '' : objects}}\n`;
  }

  #objects(): string {
    const [sent, answered] = [this.#requestObject, this.#responseObject];
    return [
      sent === undefined ? '' : `,"requestObject":${sent}`,
      answered === undefined ? '' : `,"responseObject":${answered}`,
    ].join('');
  }

  #eventOf(call: Audited, stage: AuditStage, log: AuditLog): object {
    const sender = call.impersonator ?? call.user;
    const isAnswered = stage !== 'RequestReceived';
    // A Status embedded in an Event has no kind or apiVersion.
    const status = { ...this.#status, kind: undefined, apiVersion: undefined };
    return {
      kind: 'Event',
      apiVersion: 'audit.k8s.io/v1',
      level: this.auditing.level,
      auditID: call.auditId,
      stage,
      requestURI: call.request.url,
      verb: this.#info.verb,
      user: userOf(sender),
      ...(call.impersonator === undefined ? {} : { impersonatedUser: userOf(call.user) }),
      ...metadataOf(call.user),
      sourceIPs: sourceIps(call.request),
      userAgent: shortened(call.userAgent),
      ...objectRefOf(this.#info, call.isAllowed ? this.#written(this.#info) : {}),
      ...(isAnswered && { responseStatus: { metadata: {}, ...status, code: call.code } }),
      requestReceivedTimestamp: formatMicroTime(Math.floor(call.receivedAtMs)),
      stageTimestamp: log.stamp(call.clock.now()),
      ...(isAnswered &&
        Object.keys(this.#annotations).length > 0 && { annotations: this.#annotations }),
    };
  }

  /**
   * Finds the name of a written object. For a create it is only in the request body, the response
   * or the error.
   */
  #written(info: RequestInfo): Written {
    const writes = info.verb === 'create' || info.verb === 'update';
    if (info.type === 'path' || info.subresource !== '' || !writes) return {};
    const resourceVersion = this.#sentVersion ?? '';
    if (this.#answer === undefined)
      return { name: this.#status?.details?.name ?? this.#sentName, resourceVersion };
    // Safe because stored metadata has these fields.
    const { name, uid } = JSON.parse(metadataText(this.#answer)) as Written;
    return { name, uid, resourceVersion };
  }
}

interface Written {
  readonly name?: string | undefined;
  readonly uid?: string | undefined;
  /** The resourceVersion that the client sent. */
  readonly resourceVersion?: string;
}

/** Reads a metadata field from a body that has not been validated yet. */
function ofMetadata(value: Json, member: string): string | undefined {
  const metadata = isJsonObject(value) ? value['metadata'] : undefined;
  const text = isJsonObject(metadata) ? metadata[member] : undefined;
  return typeof text === 'string' ? shortened(text) : undefined;
}

/** The body may also be a patch or an options object, without metadata. */
function withoutManagedFields(value: Json): Json {
  if (!isJsonObject(value) || !isJsonObject(value['metadata'])) return value;
  return { ...value, metadata: { ...value['metadata'], managedFields: undefined } };
}

/**
 * Returns true for a long URL in an unauthorized or anonymous request, whose event is truncated.
 * The URL is repeated in several fields, and Node.js accepts up to 60 KB of it.
 */
const isLongForNothing = ({ request, isAllowed, user }: Audited): boolean =>
  (request.url ?? '').length > textLengthMax &&
  (!isAllowed || user.groups.includes(unauthenticatedGroup));

const withoutPadding = (_: string, value: unknown): unknown =>
  typeof value === 'string' ? shortened(value) : value;

const shortened = (text: string): string =>
  text.length <= textLengthMax ? text : `${text.slice(0, textLengthMax)}...TRUNCATED`;

const userOf = ({ name, uid, groups, extra }: UserInfo): object => ({
  ...(name === '' ? {} : { username: name }),
  ...(uid === '' ? {} : { uid }),
  ...(groups.length === 0 ? {} : { groups }),
  ...(Object.keys(extra).length === 0 ? {} : { extra }),
});

/** Records the constraint that allowed a constrained impersonation. */
const metadataOf = ({ impersonation }: UserInfo): object =>
  impersonation === undefined
    ? {}
    : { authenticationMetadata: { impersonationConstraint: impersonation.constraint } };

function objectRefOf(info: RequestInfo, written: Written): object {
  if (info.type === 'path') return {};
  const { plural, namespace, name, group, version, subresource } = info;
  const filled = Object.entries({
    resource: plural,
    namespace,
    name: name || (written.name ?? ''),
    uid: written.uid ?? '',
    resourceVersion: written.resourceVersion ?? '',
    apiGroup: group,
    subresource,
  });
  const objectRef = Object.fromEntries(filled.filter(([, value]) => value !== ''));
  return { objectRef: { ...objectRef, apiVersion: version } };
}
