// Collects the audit data of one request and serializes it as an audit.k8s.io/v1 Event.
import { withoutManagedFields } from '../../apimachinery/without-managed-fields.ts';
import type { Status } from '../../apimachinery/api-error.ts';
import { stringifyJson } from '../../apimachinery/json/json.ts';
import { isJsonObject, type Json } from '../../apimachinery/kube-object.ts';
import { metadataText } from '../../apimachinery/json/metadata-offsets.ts';
import { formatMicroTime } from '../../apimachinery/time.ts';
import { unauthenticatedGroup, type UserInfo } from '../../apimachinery/user-info.ts';
import type { ListPage } from '../../storage/cache/watch-cache-types.ts';
import type { ListLayout } from '../response/list-body.ts';
import type { AuditRecorder, ConvertedResponse, RequestContext } from '../request-context.ts';
import type { HttpRequest } from '../transport/types.ts';
import type { RequestInfo } from '../filters/request-info.ts';
import type { AuditLog } from './audit-log.ts';
import { omitFromConverted, omitFromObject } from './omit-managed-fields.ts';
import type { AuditConfig, AuditStage } from './policy.ts';
import { sourceIps, type RequestSource } from './source-ips.ts';

/**
 * Larger than any request body or stored object, while two of them still fit in the queue of a
 * backlogged AuditLog. Larger objects are omitted and marked with the annotation of
 * kube-apiserver's truncating backend.
 */
const maxBodyBytes = 3.5 * 1024 * 1024;
/** Limits client-controlled strings, which could otherwise flood the log. */
const maxStringLength = 1024;
const truncatedAnnotation = 'audit.k8s.io/truncated';

/** The request fields that an event needs, for both network and loopback requests. */
export type AuditedRequest = Pick<
  RequestContext,
  | 'auditId'
  | 'user'
  | 'impersonator'
  | 'userAgent'
  | 'isAuthorized'
  | 'code'
  | 'receivedAtMs'
  | 'clock'
> & { readonly request: RequestSource & Pick<HttpRequest, 'url'> };

/**
 * A value that is already serialized. The bodies stay in this form, because parsing a stored object
 * only to serialize it again would cost more than the rest of the event.
 */
type JsonText = string;

/** Adds serialized fields to a serialized object that is not empty. Undefined ones are left out. */
function appendFields(object: JsonText, fields: Record<string, JsonText | undefined>): JsonText {
  const members = Object.entries(fields)
    .filter(([, value]) => value !== undefined)
    .map(([name, value = '']) => `,"${name}":${value}`);
  const withoutClosingBrace = object.slice(0, -1);
  return `${withoutClosingBrace}${members.join('')}}`;
}

const totalLength = (texts: Readonly<Record<string, string | undefined>>): number =>
  Object.values(texts).reduce((total, text) => total + (text?.length ?? 0), 0);

export class AuditRecord implements AuditRecorder {
  readonly auditing: AuditConfig;
  readonly #annotations: Record<string, string> = {};
  /** Annotations that hold part of an object. They have the same level and limits as a body. */
  readonly #bodyAnnotations: Record<string, string> = {};
  #requestObject: JsonText | undefined;
  #responseObject: JsonText | undefined;
  #status: Status | undefined;
  #responseBytes: Uint8Array | undefined;
  #requestVersion: string | undefined;
  #requestUid: string | undefined;
  #requestName: string | undefined;
  readonly #info: RequestInfo;

  constructor(auditing: AuditConfig, info: RequestInfo) {
    this.auditing = auditing;
    this.#info = info;
  }

  /** Adds an annotation. The first value for a key wins. */
  annotate(key: string, value: string, level?: 'Request'): void {
    if (level === undefined) this.#annotations[key] ??= value;
    else if (
      this.#logsRequestBody &&
      this.#checkSize(totalLength(this.#bodyAnnotations) + value.length)
    )
      this.#bodyAnnotations[key] ??= value;
  }

  get #logsRequestBody(): boolean {
    const { level } = this.auditing;
    return level === 'Request' || level === 'RequestResponse';
  }

  /**
   * Records the decoded request body, so that whitespace, YAML or unknown fields cannot hide
   * anything from the log's reader.
   */
  recordRequest(value: Json): void {
    const { omitsManagedFields } = this.auditing;
    this.#requestVersion ??= getMetadataString(value, 'resourceVersion');
    this.#requestName ??= getMetadataString(value, 'name');
    this.#requestUid ??= getMetadataString(value, 'uid');
    if (!this.#logsRequestBody) return;
    const text = stringifyJson(omitsManagedFields ? withoutManagedFields(value) : value);
    if (this.#checkSize(Buffer.byteLength(text))) this.#requestObject ??= text;
  }

  recordResponse(object: Uint8Array, converted?: ConvertedResponse): void {
    this.#responseBytes = object;
    if (this.auditing.level !== 'RequestResponse' || !this.#checkSize(object.length)) return;
    if (converted === undefined) this.#responseObject = this.#serialize(object);
    else this.#recordConverted(converted);
  }

  recordListResponse(layout: ListLayout, page: ListPage, converted?: ConvertedResponse): void {
    if (this.auditing.level !== 'RequestResponse') return;
    let size = 0;
    for (const { bytes } of page.entries) {
      size += bytes.length + 1;
      if (!this.#checkSize(size)) return;
    }
    if (converted === undefined) this.#responseObject = this.#serializeList(layout, page);
    else this.#recordConverted(converted);
  }

  #recordConverted(converted: ConvertedResponse): void {
    const json = Buffer.concat([...converted]);
    if (!this.#checkSize(json.length)) return;
    // A list ends with a newline, which would split the event.
    this.#responseObject = this.auditing.omitsManagedFields
      ? omitFromConverted(json)
      : json.toString().trimEnd();
  }

  #serializeList(
    { kind, apiVersion, itemStart }: ListLayout,
    { revision, entries }: ListPage,
  ): JsonText {
    // An item of a built-in list has no kind and apiVersion, which end at `itemStart`.
    const items = entries.map(({ bytes }) => `{${this.#serialize(bytes).slice(itemStart + 1)}`);
    const listHeader = { kind, apiVersion, metadata: { resourceVersion: String(revision) } };
    return appendFields(JSON.stringify(listHeader), { items: `[${items.join()}]` });
  }

  #serialize(object: Uint8Array): JsonText {
    const json = Buffer.from(object);
    return this.auditing.omitsManagedFields ? omitFromObject(json) : json.toString();
  }

  recordStatus(status: Status): void {
    this.#status = status;
    if (this.auditing.level === 'RequestResponse') this.#responseObject = JSON.stringify(status);
  }

  /** Returns true if a body may be logged. Otherwise it marks the event as truncated. */
  #checkSize(bytes: number): boolean {
    if (bytes > maxBodyBytes) this.annotate(truncatedAnnotation, 'true');
    return bytes <= maxBodyBytes;
  }

  toLine(context: AuditedRequest, stage: AuditStage, log: AuditLog): string {
    const bodies =
      stage === 'RequestReceived'
        ? {}
        : { requestObject: this.#requestObject, responseObject: this.#responseObject };
    const bodyChars = totalLength(bodies) + totalLength(this.#bodyAnnotations);
    const shouldTruncate = isOversizedUntrusted(context);
    const omitsBodies = bodyChars > (shouldTruncate ? maxStringLength : log.maxObjectChars);
    if (omitsBodies) this.annotate(truncatedAnnotation, 'true');
    const annotations = { ...this.#annotations, ...(!omitsBodies && this.#bodyAnnotations) };
    const event = JSON.stringify(
      this.#buildEvent(context, stage, log, annotations),
      shouldTruncate ? truncateStrings : undefined,
    );
    return `${omitsBodies ? event : appendFields(event, bodies)}\n`;
  }

  #buildEvent(
    context: AuditedRequest,
    stage: AuditStage,
    log: AuditLog,
    annotations: object,
  ): object {
    const authenticatedUser = context.impersonator ?? context.user;
    const hasResponse = stage !== 'RequestReceived';
    // A Status embedded in an Event has no kind or apiVersion.
    const status = { ...this.#status, kind: undefined, apiVersion: undefined };
    return {
      kind: 'Event',
      apiVersion: 'audit.k8s.io/v1',
      level: this.auditing.level,
      auditID: context.auditId,
      stage,
      requestURI: context.request.url,
      verb: this.#info.verb,
      user: userOf(authenticatedUser),
      ...(context.impersonator === undefined ? {} : { impersonatedUser: userOf(context.user) }),
      ...authenticationMetadata(context.user),
      sourceIPs: sourceIps(context.request),
      userAgent: truncate(context.userAgent),
      ...objectRefOf(this.#info, context.isAuthorized ? this.#writtenRef(this.#info) : {}),
      ...(hasResponse && { responseStatus: { metadata: {}, ...status, code: context.code } }),
      requestReceivedTimestamp: formatMicroTime(Math.floor(context.receivedAtMs)),
      stageTimestamp: log.stamp(context.clock.now()),
      ...(hasResponse && Object.keys(annotations).length > 0 && { annotations }),
    };
  }

  /**
   * Finds the name of a written object. For a create it is only in the request body, the response
   * or the error.
   */
  #writtenRef(info: RequestInfo): WrittenRef {
    const isWrite = info.verb === 'create' || info.verb === 'update';
    if (info.type === 'path' || !isWrite) return {};
    const resourceVersion = this.#requestVersion ?? '';
    if (this.#responseBytes === undefined || info.subresource !== '')
      return {
        name: this.#status?.details?.name ?? this.#requestName,
        uid: this.#requestUid,
        resourceVersion,
      };
    // Safe because stored metadata has these fields.
    const { name, uid } = JSON.parse(metadataText(this.#responseBytes)) as WrittenRef;
    return { name, uid, resourceVersion };
  }
}

interface WrittenRef {
  readonly name?: string | undefined;
  readonly uid?: string | undefined;
  /** The resourceVersion that the client sent. */
  readonly resourceVersion?: string;
}

/** Reads a metadata field from a body that has not been validated yet. */
function getMetadataString(value: Json, field: string): string | undefined {
  const metadata = isJsonObject(value) ? value['metadata'] : undefined;
  const text = isJsonObject(metadata) ? metadata[field] : undefined;
  return typeof text === 'string' ? truncate(text) : undefined;
}

/**
 * Returns true for a long URL in an unauthorized or anonymous request, whose event is truncated.
 * The URL is repeated in several fields, and Node.js accepts up to 60 KB of it.
 */
const isOversizedUntrusted = ({ request, isAuthorized, user }: AuditedRequest): boolean =>
  (request.url ?? '').length > maxStringLength &&
  (!isAuthorized || user.groups.includes(unauthenticatedGroup));

const truncateStrings = (_: string, value: unknown): unknown =>
  typeof value === 'string' ? truncate(value) : value;

const truncate = (text: string): string =>
  text.length <= maxStringLength ? text : `${text.slice(0, maxStringLength)}...TRUNCATED`;

const userOf = ({ name, uid, groups, extra }: UserInfo): object => ({
  ...(name === '' ? {} : { username: name }),
  ...(uid === '' ? {} : { uid }),
  ...(groups.length === 0 ? {} : { groups }),
  ...(Object.keys(extra).length === 0 ? {} : { extra }),
});

/** Records the constraint that allowed a constrained impersonation. */
const authenticationMetadata = ({ impersonation }: UserInfo): object =>
  impersonation === undefined
    ? {}
    : { authenticationMetadata: { impersonationConstraint: impersonation.constraint } };

function objectRefOf(info: RequestInfo, written: WrittenRef): object {
  if (info.type === 'path') return {};
  const { plural, namespace, name, group, version, subresource } = info;
  const fields = Object.entries({
    resource: plural,
    namespace,
    name: name || (written.name ?? ''),
    uid: written.uid ?? '',
    resourceVersion: written.resourceVersion ?? '',
    apiGroup: group,
    subresource,
  });
  const objectRef = Object.fromEntries(fields.filter(([, value]) => value !== ''));
  return { objectRef: { ...objectRef, apiVersion: version } };
}
