/** LangGraph's checkpointer and its store with a vector index: a graph that keeps its state and its memories. */
import assert from 'node:assert/strict'
import { Annotation, Command, END, interrupt, START, StateGraph } from '@langchain/langgraph'
import { PostgresSaver } from '@langchain/langgraph-checkpoint-postgres'
import { PostgresStore } from '@langchain/langgraph-checkpoint-postgres/store'
import { failoverStep, psql } from './service.mjs'
import { finish, pluck, step, url } from './steps.mjs'

process.env.LANGSMITH_TRACING = 'false'
const WORDS = ['tea', 'coffee', 'rain']
/** Stands in for a model: one dimension for each word. */
const embed = async (texts) => texts.map((text) => WORDS.map((word) => (text.includes(word) ? 1 : 0.1)))
const checkpointer = PostgresSaver.fromConnString(url)
const store = PostgresStore.fromConnString(url, { index: { dims: WORDS.length, embed, fields: ['text'] } })

const State = Annotation.Root({
  text: Annotation(),
  said: Annotation({ reducer: (all, more) => all.concat(more), default: () => [] }),
})
const graph = new StateGraph(State)
  .addNode('approve', ({ text }) => ({ said: [text.endsWith('?') ? interrupt(text) : text] }))
  .addNode('remember', async ({ text }, config) => {
    await config.store.put(['memories', config.configurable.thread_id], text, { text })
    return {}
  })
  .addEdge(START, 'approve')
  .addEdge('approve', 'remember')
  .addEdge('remember', END)
  .compile({ checkpointer, store })
const thread = (thread_id) => ({ configurable: { thread_id } })

await step('migrate twice', async () => {
  for (let round = 0; round < 2; round++) {
    await checkpointer.setup()
    await store.runStoreMigrations()
  }
  await store.setup()
  assert.equal(psql("SELECT indexname FROM pg_indexes WHERE indexdef LIKE '%USING hnsw%'").length, 1)
})

await step('continue a thread, interrupt it and resume', async () => {
  await graph.invoke({ text: 'green tea' }, thread('ann'))
  await graph.invoke({ text: 'more coffee?' }, thread('ann'))
  const { next, tasks } = await graph.getState(thread('ann'))
  assert.deepEqual([next, tasks[0].interrupts[0].value], [['approve'], 'more coffee?'])
  const { said } = await graph.invoke(new Command({ resume: 'yes' }), thread('ann'))
  assert.deepEqual(said, ['green tea', 'yes'])
})

await step('list the history and fork it', async () => {
  const history = await Array.fromAsync(graph.getStateHistory(thread('ann')))
  assert.deepEqual(
    history.map(({ metadata }) => metadata.step),
    [6, 5, 4, 3, 2, 1, 0, -1],
  )
  const inputs = await Array.fromAsync(checkpointer.list(thread('ann'), { filter: { source: 'input' } }))
  assert.equal(inputs.length, 2)
  const fork = await graph.updateState(history[6].config, { text: 'cold rain' })
  assert.deepEqual((await graph.invoke(null, fork)).said, ['cold rain'])
})

await step('search the store', async () => {
  const nearest = (query) => store.search(['memories'], { query, mode: 'vector', limit: 1 })
  assert.deepEqual(pluck(await nearest('coffee'), 'key'), ['more coffee?'])
  assert.equal((await store.search(['memories'], { query: 'tea', mode: 'hybrid' }))[0].key, 'green tea')
  assert.deepEqual(pluck(await store.search(['memories'], { query: 'rain', mode: 'text' }), 'key'), [
    'cold rain',
  ])
  assert.deepEqual(pluck(await store.search(['memories'], { filter: { text: 'green tea' } }), 'key'), [
    'green tea',
  ])
  assert.deepEqual(await store.listNamespaces(), [['memories', 'ann']])
  await store.delete(['memories', 'ann'], 'more coffee?')
  assert.notEqual((await nearest('coffee'))[0].key, 'more coffee?')
})

await failoverStep({
  request: async (name) => {
    await graph.invoke({ text: name }, thread(name))
    assert.deepEqual((await graph.getState(thread(name))).values.said, [name])
  },
  stored: 'SELECT key FROM store JOIN store_vectors USING (namespace_path, key)',
})

await step('delete a thread', async () => {
  await checkpointer.deleteThread('ann')
  assert.equal(await checkpointer.getTuple(thread('ann')), undefined)
})

finish()
