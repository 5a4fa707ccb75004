// What kube-apiserver's older plugins say without a status of its own: 500 and the bare text.
import { ApiError } from '../../../apimachinery/api-error.js';

export const unexpected = (error: unknown): ApiError =>
  new ApiError(500, '', error instanceof Error ? error.message : String(error));
