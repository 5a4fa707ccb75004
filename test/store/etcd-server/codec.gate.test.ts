import { readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import Long from 'long';
import protobuf from 'protobufjs-8';
import { messageType, methodType, untypedMessage } from '../../../store/etcd-server/codec.ts';
import { encodeChunked } from '../../../store/etcd-server/chunked-encoder.ts';
import { schema, type ProtoFieldDescriptor } from '../../../store/etcd-server/schema.ts';

const file = new URL('../../../schemas/etcd/rpc.json', import.meta.url);
const root = protobuf.Root.fromJSON(
  // Safe because the file is in protobufjs's JSON format.
  JSON.parse(readFileSync(file, 'utf8')) as protobuf.INamespace,
  new protobuf.Root(),
);

type Struct = Record<string, unknown>;

/** Generates non-zero values only, because protobufjs encodes every field that is set. */
function valueOf(field: ProtoFieldDescriptor, depth: number): fc.Arbitrary<unknown> {
  const one = ((): fc.Arbitrary<unknown> => {
    switch (field.kind) {
      case 'message':
        return messageOf(field.type, depth + 1);
      case 'enum':
        return fc.integer({ min: 1, max: 9 });
      case 'int32':
        return fc.integer({ min: -(2 ** 31), max: 2 ** 31 - 1 }).filter((each) => each !== 0);
      case 'uint32':
        return fc.integer({ min: 1, max: 2 ** 32 - 1 });
      case 'bool':
        return fc.constant(true);
      case 'string':
        return fc.string({ minLength: 1, maxLength: 12, unit: 'grapheme' });
      case 'bytes':
        return fc.uint8Array({ minLength: 1, maxLength: 12 }).map((each) => Buffer.from(each));
      case 'int64':
        return field.isIdentity
          ? fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }).filter((each) => each !== 0n)
          : fc.maxSafeInteger().filter((each) => each !== 0);
      case 'uint64':
        return field.isIdentity
          ? fc.bigInt({ min: 1n, max: 2n ** 64n - 1n })
          : fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER });
    }
  })();
  return field.isRepeated ? fc.array(one, { maxLength: 3 }) : one;
}

function messageOf(name: string, depth = 0): fc.Arbitrary<Struct> {
  const fields = schema.messages.get(name)?.fields ?? [];
  const shape: Record<string, fc.Arbitrary<unknown>> = {};
  let isTaken = false;
  for (const field of fields) {
    if (field.kind === 'message' && depth > 2) continue;
    if (field.isOneof && isTaken) continue;
    isTaken ||= field.isOneof;
    shape[field.name] = valueOf(field, depth);
  }
  return fc.record(shape, { requiredKeys: [] });
}

/** Converts bigints to the Long type that protobufjs expects. */
function forProtobufjs(value: unknown): unknown {
  if (typeof value === 'bigint') return Long.fromBigInt(BigInt.asIntN(64, value));
  if (value instanceof Uint8Array) return value;
  if (Array.isArray(value)) return value.map(forProtobufjs);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value)
      .filter(([, each]) => !(Array.isArray(each) && each.length === 0))
      .map(([key, each]) => [key, forProtobufjs(each)]),
  );
}

const etcdMessages = [...schema.messages.keys()].filter((name) => !name.startsWith('grpc.'));

describe('the codec', () => {
  it.each(etcdMessages)('writes %s as protobufjs does, and reads it back', async (name) => {
    const ours = untypedMessage(name);
    const theirs = root.lookupType(name);
    await fc.assert(
      fc.property(messageOf(name), (message) => {
        const bytes = ours.encode(message);
        const expected = theirs.encode(forProtobufjs(message) as Struct).finish();
        expect(bytes.toString('hex')).toBe(Buffer.from(expected).toString('hex'));
        expect(ours.encode(ours.decode(bytes) as Struct).equals(bytes)).toBe(true);
        expect(ours.decode(bytes)).toMatchObject(message);
      }),
      { numRuns: 15 },
    );
  });

  it('fills in defaults for absent fields, except in a oneof', () => {
    const compare = messageType('etcdserverpb.Compare');
    expect(compare.decode(new Uint8Array())).toEqual({
      result: 0,
      target: 0,
      key: new Uint8Array(),
      range_end: new Uint8Array(),
    });
    expect(compare.decode(compare.encode({ version: 0 }))).toMatchObject({ version: 0 });
    expect(messageType('etcdserverpb.TxnRequest').decode(new Uint8Array())).toEqual({
      compare: [],
      success: [],
      failure: [],
    });
  });

  it('preserves unknown enum values and skips unknown fields', () => {
    const range = messageType('etcdserverpb.RangeRequest');
    expect(range.decode(Uint8Array.of(0x30, 99))).toMatchObject({ sort_target: 99 });
    const unknown = Uint8Array.of(0xfa, 0x07, 2, 1, 1, 0xf8, 0x07, 0x80, 0x01, 0x18, 5);
    expect(range.decode(unknown)).toMatchObject({ limit: 5 });
  });

  it('rounds counters above 2^53 and keeps IDs exact', () => {
    const grant = messageType('etcdserverpb.LeaseGrantRequest');
    const most = Uint8Array.of(0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x7f);
    const bytes = Buffer.concat([Uint8Array.of(0x08), most, Uint8Array.of(0x10), most]);
    expect(grant.decode(bytes)).toEqual({ TTL: 2 ** 63, ID: 2n ** 63n - 1n });
    expect(() => grant.encode({ TTL: 2 ** 60 })).toThrow('counter out of range');
  });

  it('rejects truncated or malformed input', () => {
    const put = messageType('etcdserverpb.PutRequest');
    for (const bytes of [[0x0a], [0x0a, 5, 1], [0x0b], [0x18, 0x80], [0xff, 0xff, 0xff, 0xff]])
      expect(() => put.decode(Uint8Array.from(bytes))).toThrow(/^proto: /);
    expect(() => put.decode(new Uint8Array(12).fill(0xff))).toThrow('proto: integer overflow');
  });

  it('recovers after an encoding error', () => {
    const member = messageType('etcdserverpb.MemberRemoveRequest');
    expect(() => untypedMessage(member.name).encode({ ID: 5 })).toThrow('ID: uint64 expected');
    expect(member.encode({ ID: 5n }).toString('hex')).toBe('0805');
  });

  it('resolves the request type and streaming mode of a method', () => {
    const watch = methodType('etcdserverpb.Watch/Watch');
    expect(watch).toMatchObject({
      path: '/etcdserverpb.Watch/Watch',
      requestStream: true,
      responseStream: true,
    });
    expect(watch.request.name).toBe('etcdserverpb.WatchRequest');
  });
});

/**
 * Returns the type name without its package. The table calls authpb.Permission.Type PermissionType.
 */
function nameOf({ resolvedType, type }: protobuf.Field): string {
  const name = resolvedType?.fullName.split('.').at(-1) ?? type;
  return name === 'Type' ? 'PermissionType' : name;
}

describe('the message table', () => {
  it.each(etcdMessages)('has %s as etcd declares it', (name) => {
    const declared = root.lookupType(name).fieldsArray.map((field) => ({
      name: field.name,
      number: field.id,
      isRepeated: field.repeated,
      isOneof: field.partOf !== null,
      type: nameOf(field.resolve()),
    }));
    const ours = schema.messages.get(name)!.fields.map((field) => ({
      name: field.name,
      number: field.number,
      isRepeated: field.isRepeated,
      isOneof: field.isOneof,
      type: field.type === '' ? field.kind : field.type.split('.').at(-1),
    }));
    expect(ours).toEqual(declared.sort((a, b) => a.number - b.number));
  });

  it('has every method and enum that etcd declares', () => {
    const services = ['etcdserverpb', 'v3electionpb', 'v3lockpb'].flatMap((name) =>
      (root.lookup(name) as protobuf.Namespace).nestedArray.filter(
        (each) => each instanceof protobuf.Service,
      ),
    );
    const declared = services.flatMap((service) =>
      service.methodsArray.map(({ name, requestStream = false, responseStream = false }) => ({
        path: `/${service.fullName.slice(1)}/${name}`,
        requestStream,
        responseStream,
      })),
    );
    expect(declared.length).toBeGreaterThan(40);
    for (const method of declared) expect(schema.methods.get(method.path)).toMatchObject(method);
    for (const [name, values] of schema.enums)
      if (!['PermissionType', 'ServingStatus', 'EventType', 'FilterType'].includes(name))
        expect(root.lookupEnum(name).values).toEqual(values);
  });
});

describe('chunked encoding', () => {
  it('produces the same bytes as encoding in one step', async () => {
    const kvs = Array.from({ length: 2_500 }, (_, index) => ({
      key: Buffer.from(`key ${index}`),
      mod_revision: index,
    }));
    const header = { revision: 5, member_id: 7n };
    const inner = { succeeded: true, responses: [{ response_range: { header, kvs, more: true } }] };
    const type = messageType('etcdserverpb.TxnResponse');
    const message = { header, responses: [{ response_put: {} }, { response_txn: inner }] };
    expect(type.encode(message).equals(await encodeChunked(type.name, message))).toBe(true);
  });
});
