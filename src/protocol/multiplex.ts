/**
 * The multiplexed protocol: many concurrent calls of the HTTP API's JSON routes over one WebSocket. Both directions
 * carry lines of text, and fields are separated by one space. JSON bodies contain no line breaks.
 *
 * A client's message has the value of an Authorization header as its first line, which may be empty. It applies to the
 * calls of that message alone, so the connection has no login state.
 *
 *   ID METHOD URL KEY BODY               a call; ID is above 0, KEY is the Idempotency-Key or '-', BODY may be empty
 *   ID get DB CONSISTENCY NAME           a short call that returns the value and type of the key NAME, or null
 *   ID set DB KEY TTL TYPE\tNAME\tVALUE  a short call that returns a revision; KEY names a slot, TTL is in ms or 0
 *   ID CANCEL                            acts like closing an HTTP connection, but the call is still answered
 *
 * The node answers every call exactly once, in any order. Lines end with '\n'; message boundaries mean nothing.
 *
 *   ID + TEXT                a part of a large body
 *   ID STATUS TEXT           the rest of the body
 *   0 200 {"slots":BOOLEAN}  the greeting, repeated when it changes: whether idempotency slots may be used (R13)
 *   0 503 PROBLEM            the node closes the connection, and has not started any call that it has not answered
 *
 * Status 421 has no effect and asks for another form: a full call instead of a short one, or HTTP instead of a call.
 * A malformed line closes the connection.
 */

export const MULTIPLEX_PATH = '/v1/calls'
export const OTHER_FORM_STATUS = 421
/** The unanswered calls that a client keeps on one connection. A node reads twice as many, so probes get through. */
export const CALL_WINDOW = 512
/** The characters in a client's message that certainly fit limits.socketMessageBytes. Larger calls use HTTP. */
export const MESSAGE_CHARACTERS = 21_000
