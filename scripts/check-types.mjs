/** The type check as a program, so that the test runner can run it alongside the tests. */
import { checkTypes } from './prepare.mjs'

checkTypes()
