/** The memory budget for responses, shared by the gateway threads of a node. */
import { type GatewayThread, systemClock, systemTimers } from '@kvstore/lifecycle';
import { AnswerBudget, AnswerLedger } from '@kvstore/service';

/** `nodeBytes` is for all threads together. */
export function sharedAnswers(nodeBytes: number, thread: GatewayThread): AnswerBudget {
  return new AnswerBudget(nodeBytes, systemClock, systemTimers, new AnswerLedger(thread));
}
