// Builds the 403 Forbidden error with which an admission plugin rejects a request.
import { forbidden, type ApiError } from '../apimachinery/api-error.js';
import { shownName, type AdmissionRequest } from './chain.js';

export const refusal = (request: AdmissionRequest, why: string): ApiError =>
  forbidden(request.resource, shownName(request), why);
