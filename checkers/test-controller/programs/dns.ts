// Answers DNS queries for IPv4 addresses. RFC 1035, section 4.1, defines the format.
import type { DnsRecords } from './network-protocol.ts';

const headerLength = 12;
const typeA = 1;
const classInternet = 1;
/** The flags of an authoritative response from a server that offers recursion. */
const responseFlags = 0x8580;
const nameError = 3;
/** A compressed name that points to the name of the question. */
const questionName = 0xc000 | headerLength;

/**
 * A query for another type, such as AAAA, gets an empty answer if the name exists.
 * @returns The response, or undefined if the query is malformed.
 */
export function answerQuery(query: Buffer, records: DnsRecords): Buffer | undefined {
  const labels: string[] = [];
  let offset = headerLength;
  for (let length = query[offset]; length !== 0; length = query[offset]) {
    if (length === undefined) return undefined;
    labels.push(query.toString('latin1', offset + 1, offset + 1 + length));
    offset += 1 + length;
  }
  // The empty label is followed by two bytes each for the type and the class.
  const questionEnd = offset + 5;
  if (query.length < questionEnd) return undefined;
  const name = labels.join('.').toLowerCase();
  const addresses = Object.hasOwn(records, name) ? records[name] : undefined;
  const answers = query.readUInt16BE(offset + 1) === typeA ? (addresses ?? []) : [];

  const header = Buffer.alloc(headerLength);
  header.writeUInt16BE(query.readUInt16BE(0), 0);
  header.writeUInt16BE(responseFlags | (addresses === undefined ? nameError : 0), 2);
  const questionCount = 1;
  header.writeUInt16BE(questionCount, 4);
  header.writeUInt16BE(answers.length, 6);
  const question = query.subarray(headerLength, questionEnd);
  return Buffer.concat([header, question, ...answers.map(encodeAddressRecord)]);
}

/** Bytes 6 to 9 are the TTL. It stays 0, so that no client caches the address of a deleted Pod. */
function encodeAddressRecord(address: string): Buffer {
  const data = address.split('.').map(Number);
  const record = Buffer.alloc(12 + data.length);
  record.writeUInt16BE(questionName, 0);
  record.writeUInt16BE(typeA, 2);
  record.writeUInt16BE(classInternet, 4);
  record.writeUInt16BE(data.length, 10);
  record.set(data, 12);
  return record;
}
