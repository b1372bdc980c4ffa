/** Detects the end of a node:http response, including a pipelined one. */
import type { ServerResponse } from 'node:http';

/** Calls back once when the response is sent or its connection is lost. Returns a function that cancels this. */
export function onClosed(response: ServerResponse, callback: () => void): () => void {
  // A pipelined response that still waits behind another has no socket yet, and gets no event when
  // the connection closes. For such a response, listen on the request's socket too.
  const { socket } = response.req;
  const cancel = (): void => {
    response.off('close', handleClose);
    socket.off('close', handleClose);
  };
  const handleClose = (): void => {
    cancel();
    callback();
  };
  if (response.destroyed || socket.destroyed) queueMicrotask(callback);
  else {
    response.on('close', handleClose);
    if (response.socket === null) socket.setMaxListeners(0).on('close', handleClose);
  }
  return cancel;
}
