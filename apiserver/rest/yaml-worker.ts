// The worker thread that parses one YAML body for yaml-worker-client.ts and exits. It is bundled
// separately so that it loads quickly.
import { parentPort, workerData } from 'node:worker_threads';
import { ApiError } from '../apimachinery/api-error.ts';
import { stringifyJson } from '../apimachinery/json/json.ts';
import { decodeValue } from '../schema/decode.ts';
import type { YamlWorkerResponse, YamlWorkerRequest } from './yaml-worker-client.ts';

function parseRequest({ bytes, kind }: YamlWorkerRequest): YamlWorkerResponse {
  try {
    const { value, duplicates } = decodeValue(bytes, 'application/yaml', kind);
    return { json: stringifyJson(value), duplicates };
  } catch (error) {
    if (error instanceof ApiError) return { refusal: error.message };
    throw error;
  }
}

// Safe because yaml-worker-client.ts sets workerData.
parentPort?.postMessage(parseRequest(workerData as YamlWorkerRequest));
