// Tests zero values that Go clients set explicitly. The bodies were written by k8s.io/api 0.37.
import { readFileSync } from 'node:fs';
import { describe, expect, it } from '@jest/globals';
import { decodeProtobuf } from '../../../apiserver/schema/protobuf/decode.js';

const decoded = (...lines: readonly string[]): unknown =>
  decodeProtobuf(Buffer.from(lines.join(''), 'base64'));

type MessageFields = Readonly<Record<string, readonly [number, string, string?]>>;

describe('explicit zero values in protobuf', () => {
  it('keep maxUnavailable: 0 instead of the default', () => {
    const budget = decoded(
      'azhzAAogCglwb2xpY3kvdjESE1BvZERpc3J1cHRpb25CdWRnZXQSKQoRCgFwEgAaACIAKgAyADgAQgASCBoGCAAQABoA',
      'GgoIABgAIAAoADAAGgAiAA==',
    );
    expect(budget).toHaveProperty('spec', { maxUnavailable: 0 });
  });

  it('keep an IntOrString of 0 or "", and a timestamp at the Unix epoch', () => {
    const deployment = decoded(
      'azhzAAoVCgdhcHBzL3YxEgpEZXBsb3ltZW50EnIKFAoAEgAaACIAKgAyADgAQgQIABAAEkwaMAoQCgASABoAIgAqADIA',
      'OABCABIcGgAyAEIASgBSAFgAYABoAIIBAIoBAJoBAMIBACIUCgASEAoGCAAQABoAEgYIARAAGgAoADgAGgwIABAAGAAg',
      'ACgAOAAaACIA',
    );
    expect(deployment).toMatchObject({
      metadata: { creationTimestamp: '1970-01-01T00:00:00Z' },
      spec: { strategy: { rollingUpdate: { maxUnavailable: 0, maxSurge: '' } } },
    });
  });

  it('keep schema defaults of false, 0 and "", and additionalProperties: false', () => {
    const crd = decoded(
      'azhzAAozChdhcGlleHRlbnNpb25zLms4cy5pby92MRIYQ3VzdG9tUmVzb3VyY2VEZWZpbml0aW9uEqICChAKABIAGgAi',
      'ACoAMgA4AEIAEv8BCgAaCAoAEgAiACoAIgA67AEKAnYxEAAYACLfAQrcAQoAEgAiACoAMgA6AFAAYAB6AJABAOoBLAoB',
      'YRInCgASACIAKgAyADoAQgcKBWZhbHNlUABgAHoAkAEAqAIAuAIAwAIA6gEoCgFiEiMKABIAIgAqADIAOgBCAwoBMFAA',
      'YAB6AJABAKgCALgCAMACAOoBKQoBYxIkCgASACIAKgAyADoAQgQKAiIiUABgAHoAkAEAqAIAuAIAwAIA6gEwCgFkEisK',
      'ABIAIgAqADIAOgBQAGAAegCQAQCiAQQKAiIiogEDCgEwqAIAuAIAwAIA8gECCACoAgC4AgDAAgA4AFAAGgwSCAoAEgAi',
      'ACoAIAAaACIA',
    );
    expect(crd).toHaveProperty('spec.versions.0.schema.openAPIV3Schema', {
      additionalProperties: false,
      properties: {
        a: { default: false },
        b: { default: 0 },
        c: { default: '' },
        d: { enum: ['', 0] },
      },
    });
  });
});

describe('the table of protobuf messages', () => {
  const table = JSON.parse(
    readFileSync(new URL('../../../../schemas/protobuf.json', import.meta.url), 'utf8'),
  ) as Readonly<Record<string, MessageFields>>; // Safe because the file is part of this repository.

  it('describes every message that it names', () => {
    const named = Object.values(table).flatMap((rows) =>
      Object.values(rows).map(([, type]) => type),
    );
    const missing = named.filter((type) => type.includes('.') && !Object.hasOwn(table, type));
    expect(missing).toEqual([]);
  });
});
