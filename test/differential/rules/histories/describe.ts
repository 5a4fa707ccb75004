// Reduces responses, objects and AdmissionReviews to lines that are the same in every run.
import { listChanges } from '../observe.ts';

const maskText = (text) =>
  text
    .replace(/[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}/g, '<uid>')
    .replace(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, '<time>')
    .replace(/kube-api-access-\w{5}/g, 'kube-api-access')
    .replace(/127\.0\.0\.1:\d+/g, '<address>');

function describeToken(token) {
  const { aud, exp, iat, sub } = JSON.parse(Buffer.from(token.split('.')[1], 'base64url'));
  return `${sub} for ${aud} and ${exp - iat} s`;
}

/** Hides the value of a generated field, but not whether it is set. */
function maskField(key, value) {
  if (key === 'managedFields')
    return value
      .map(({ manager }) => manager)
      .sort()
      .join();
  if (typeof value !== 'string') return value;
  if (key === 'resourceVersion') return '<version>';
  return key === 'token' && value.startsWith('eyJ') ? describeToken(value) : maskText(value);
}

const mask = (value) => JSON.parse(JSON.stringify(value ?? null, maskField));

/** Lists the fields in which `after` differs from `before`. Each line starts with `label`. */
export function describeChanges(label, before, after) {
  const isComparable = before?.kind === after?.kind;
  return listChanges(isComparable ? mask(before ?? {}) : {}, mask(after), `${label} `);
}

export function describeResponse({ code, body, warnings }, base) {
  const lines = [`code ${code}`, ...warnings.map((warning) => `warning: ${maskText(warning)}`)];
  if (body.kind === 'Status')
    return [
      ...lines,
      maskText(`${body.reason ?? body.status}: ${body.message ?? ''}`.split('\n')[0]),
    ];
  if (body.items !== undefined) return [...lines, `items ${body.items.length}`];
  return [...lines, ...describeChanges('response', base, body)];
}

const formatType = (type) => [type.group, type.version, type.kind ?? type.resource].join('/');

/** Leaves out the attributes that repeat the URL or the object, which keeps a recording small. */
function attributesOf(request, path) {
  const { kind, resource, requestKind, requestResource, subResource, userInfo } = request;
  const { group, version, resource: plural } = requestResource;
  const isInPath = new RegExp(`^/apis?/${group}/?${version}/(.*/)?${plural}\\b`).test(path);
  const object = request.object ?? request.oldObject;
  const unlessEqual = (type, text) =>
    formatType(type).endsWith(text) ? undefined : formatType(type);
  return {
    operation: request.operation,
    name: `${request.namespace ?? ''}/${request.name ?? ''}`,
    subResource: subResource && `${subResource} ${request.requestSubResource}`,
    requestResource: isInPath ? undefined : formatType(requestResource),
    resource: unlessEqual(resource, formatType(requestResource)),
    objectKind: unlessEqual(kind, `${object?.apiVersion}/${object?.kind}`),
    requestKind: unlessEqual(requestKind, formatType(kind)),
    groups: userInfo.groups.join(),
    dryRun: request.dryRun || undefined,
    options: request.options,
  };
}

/**
 * Each line starts with the name of the webhook and the number of its call. A call is listed by
 * its changes from the previous one.
 */
export function describeReviews(calls, path, base) {
  const counts = {};
  let previous = { object: base, oldObject: base, attributes: {} };
  return calls.flatMap(({ name, request }) => {
    const label = `${name}#${(counts[name] = (counts[name] ?? 0) + 1)}`;
    const { object, oldObject } = request;
    const attributes = attributesOf(request, path);
    const describeObject = (field) =>
      request[field] === previous[field]
        ? []
        : describeChanges(`${label} ${field}`, previous[field], request[field]);
    const lines = [
      `${label} called`,
      ...describeChanges(label, previous.attributes, attributes),
      ...describeObject('object'),
      ...describeObject('oldObject'),
    ];
    previous = { object, oldObject, attributes };
    return lines;
  });
}
