import {
  negotiate,
  negotiateStatus,
  Negotiator,
} from '../../../../apiserver/http/response/negotiate.ts';

const protobuf = 'application/vnd.kubernetes.protobuf';
const table = 'application/json;as=Table;v=v1;g=meta.k8s.io';

const all = { tables: true, protobuf: true };
const none = { tables: false, protobuf: false };

describe('negotiation', () => {
  it.each([
    ['*/*', 'json', undefined],
    ['application/*', 'json', undefined],
    ['application/yaml', 'yaml', undefined],
    ['application/vnd.kubernetes.protobuf, */*', 'protobuf', undefined],
    ['application/vnd.kubernetes.protobuf;stream=watch,application/json', 'protobuf', undefined],
    ['text/html;q=0.9, application/yaml;q=0.8, application/json;q=0.2', 'yaml', undefined],
    ['*/*, application/yaml', 'yaml', undefined],
    [`${table},application/json`, 'json', 'Table'],
    [`${protobuf};as=Table;v=v1;g=meta.k8s.io, ${table}`, 'json', 'Table'],
    [
      `${protobuf};as=PartialObjectMetadata;v=v1;g=meta.k8s.io`,
      'protobuf',
      'PartialObjectMetadata',
    ],
    [`application/json;as=Table;v=v2;g=meta.k8s.io, application/json`, 'json', undefined],
    [
      'application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1',
      'json',
      'PartialObjectMetadataList',
    ],
    ['application/json;stream=watch', 'json', undefined],
    ['application/json; charset=utf-8', 'json', undefined],
  ])('%s -> %s %s', (accept, format, as) => {
    expect(negotiate(accept, all)).toMatchObject({ format, as });
  });

  it.each(['text/html', 'application/cbor', 'application/json;as=Pod;g=;v=v1'])(
    '%s cannot be served',
    (accept) => {
      expect(negotiate(accept, all)).toBeUndefined();
    },
  );

  it('returns 406 for an unsupported Table unless another type is acceptable', () => {
    expect(negotiate(table, none)).toBeUndefined();
    expect(negotiate(`${table},application/json`, none)).toMatchObject({ as: undefined });
    expect(() => new Negotiator().choose(table, none)).toThrow(
      `only the following media types are accepted: application/json, application/yaml, ${protobuf}`,
    );
  });

  it('skips protobuf for a kind that lacks it, except for partial metadata', () => {
    expect(negotiate(protobuf, none)).toBeUndefined();
    expect(negotiate(`${protobuf}, application/yaml`, none)).toMatchObject({ format: 'yaml' });
    const metadata = `${protobuf};as=PartialObjectMetadataList;v=v1;g=meta.k8s.io`;
    expect(negotiate(`${metadata}, application/json`, none)).toMatchObject({ format: 'protobuf' });
  });

  it('defaults to JSON for a missing or empty Accept header', () => {
    const negotiator = new Negotiator();
    expect(negotiator.choose(undefined, all)).toMatchObject({ format: 'json', as: undefined });
    expect(negotiator.choose('', all)).toMatchObject({ format: 'json', as: undefined });
  });

  it('always finds a format for a Status', () => {
    expect(negotiateStatus('text/html')).toBe('json');
    expect(negotiateStatus('application/yaml')).toBe('yaml');
    expect(negotiateStatus(undefined)).toBe('json');
    expect(negotiateStatus(`${protobuf}, application/json`)).toBe('protobuf');
    const metadata = `${protobuf};as=PartialObjectMetadata;v=v1;g=meta.k8s.io`;
    expect(negotiateStatus(metadata)).toBe('json');
    expect(negotiateStatus(`${metadata}, application/yaml`)).toBe('yaml');
  });

  it('handles more distinct headers than its cache holds', () => {
    const negotiator = new Negotiator();
    for (let i = 0; i < 2000; i++) {
      expect(negotiator.choose(`application/json;n=${i}`, all).format).toBe('json');
    }
  });
});
