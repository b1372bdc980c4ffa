/** `/livez` and `/readyz`, which nest-kit serves in every process. */
import { answerHeaders, problemResponsesFor } from './answers.ts';
import type { Schema } from './schemas.ts';

const health = (operationId: string, summary: string, more: readonly Schema[] = []): Schema => ({
  get: {
    operationId,
    tags: ['Health'],
    summary,
    parameters: [
      {
        name: 'verbose',
        in: 'query',
        allowEmptyValue: true,
        description: 'Lists the health checks, including problems that do not block requests.',
        schema: { type: 'string' },
      },
      ...more,
    ],
    responses: {
      200: {
        description: 'The health check passed.',
        headers: answerHeaders([]),
        content: {
          'application/json': {
            schema: {
              type: 'object',
              properties: {
                status: { type: 'string', enum: ['ok'] },
                checks: { type: 'object', additionalProperties: { type: 'string' } },
              },
              required: ['status'],
            },
          },
        },
      },
      ...problemResponsesFor([]),
    },
  },
});

const CAUGHT_UP: Schema = {
  name: 'caught-up',
  in: 'query',
  allowEmptyValue: true,
  description: "Also requires that the node's log and storage have caught up since its start.",
  schema: { type: 'string' },
};

export const healthPaths: Readonly<Record<string, Schema>> = {
  '/livez': health('Live', 'Checks whether the process is alive'),
  '/readyz': health('Ready', 'Checks whether the gateway can serve requests', [CAUGHT_UP]),
};
