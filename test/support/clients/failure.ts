// Asserts that a response is a kube-apiserver Status with the given code, reason and message
// substring.
import type { ApiResponse } from './api-client.ts';

/** The code and reason, such as `404 NotFound`. */
export type Failure = `${number} ${string}`;

export function expectFailure(response: ApiResponse, failure: Failure, message: string): void {
  const [code, reason] = failure.split(' ');
  expect(response.json).toMatchObject({
    kind: 'Status',
    apiVersion: 'v1',
    metadata: {},
    status: 'Failure',
    reason,
    code: Number(code),
  });
  expect(response.code).toBe(Number(code));
  expect(response.json['message']).toContain(message);
}
