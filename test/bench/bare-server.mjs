// The least that a durable API server on Node.js must do: parse a request, walk the object once,
// serialize it, and append it to a log with group commit. Its cost is the limit for frontdesk.
// It is JavaScript, because stripping types would add to its start and its memory.
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { createServer } from 'node:https';
import { parseArgs } from 'node:util';

const flags = parseArgs({ strict: false }).values;
const log = await open('log', 'a');
const objects = new Map();
let revision = 0;
let pending = [];
let isCommitting = false;

async function commit() {
  isCommitting = true;
  while (pending.length > 0) {
    const batch = pending;
    pending = [];
    await log.writev(batch.map(({ bytes }) => bytes));
    await log.datasync();
    for (const { onDurable } of batch) onDurable();
  }
  isCommitting = false;
}

function countValues(value) {
  if (typeof value !== 'object' || value === null) return 1;
  let count = 1;
  for (const child of Object.values(value)) count += countValues(child);
  return count;
}

function respond(response, status, body) {
  response.writeHead(status, { 'Content-Type': 'application/json', 'Content-Length': body.length });
  response.end(body);
}

/** A patch replaces the status. Any other write creates the object. */
function write(response, isPatch, path, body) {
  const input = JSON.parse(body);
  const key = isPatch ? path.replace(/\/status$/, '') : `${path}/${input.metadata.name}`;
  const object = isPatch ? { ...JSON.parse(String(objects.get(key))), ...input } : input;
  object.metadata.uid ??= randomUUID();
  object.metadata.resourceVersion = String(++revision);
  object.metadata.generation = countValues(input);
  const bytes = Buffer.from(JSON.stringify(object));
  const onDurable = () => {
    objects.set(key, bytes);
    respond(response, isPatch ? 200 : 201, bytes);
  };
  pending.push({ bytes, onDurable });
  if (!isCommitting) void commit();
}

for (const path of ['/readyz', '/api/v1/namespaces/default']) objects.set(path, Buffer.from('{}'));

const tls = {
  cert: readFileSync(flags['tls-cert-file']),
  key: readFileSync(flags['tls-private-key-file']),
};
createServer({ ...tls, keepAliveTimeout: 0 }, (request, response) => {
  const { method, url = '' } = request;
  if (method === 'GET') {
    const object = objects.get(url);
    respond(response, object ? 200 : 404, object ?? Buffer.from('{}'));
    return;
  }
  const chunks = [];
  request.on('data', (chunk) => chunks.push(chunk));
  request.on('end', () => {
    write(response, method === 'PATCH', url, Buffer.concat(chunks).toString());
  });
}).listen(Number(flags['secure-port']), flags['bind-address']);
