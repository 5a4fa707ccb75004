// How a plugin says no: 403, and why.
import { forbidden, type ApiError } from '../apimachinery/api-error.js';
import { shownName, type AdmissionRequest } from './chain.js';

export const refusal = (request: AdmissionRequest, why: string): ApiError =>
  forbidden(request.resource, shownName(request), why);
