<?php
/**
 * Symfony Messenger with its Redis transport, wired as the framework wires it: a bus, workers, retries and a failure
 * transport. REDIS_URL names the server. With the arguments `work STREAM CONSUMER`, this is a worker process.
 */

require 'Psr/Container/autoload.php';
require 'Symfony/Component/EventDispatcher/autoload.php';
require 'Symfony/Component/Messenger/autoload.php';

use Psr\Container\ContainerInterface;
use Symfony\Component\EventDispatcher\EventDispatcher;
use Symfony\Component\Messenger\Bridge\Redis\Transport\RedisTransportFactory;
use Symfony\Component\Messenger\Envelope;
use Symfony\Component\Messenger\Event\WorkerRunningEvent;
use Symfony\Component\Messenger\EventListener\SendFailedMessageForRetryListener;
use Symfony\Component\Messenger\EventListener\SendFailedMessageToFailureTransportListener;
use Symfony\Component\Messenger\Exception\LogicException;
use Symfony\Component\Messenger\Handler\HandlersLocator;
use Symfony\Component\Messenger\MessageBus;
use Symfony\Component\Messenger\Middleware\HandleMessageMiddleware;
use Symfony\Component\Messenger\Middleware\SendMessageMiddleware;
use Symfony\Component\Messenger\Retry\MultiplierRetryStrategy;
use Symfony\Component\Messenger\Stamp\DelayStamp;
use Symfony\Component\Messenger\Stamp\SentToFailureTransportStamp;
use Symfony\Component\Messenger\Transport\Sender\SendersLocator;
use Symfony\Component\Messenger\Transport\Serialization\PhpSerializer;
use Symfony\Component\Messenger\Transport\TransportInterface;
use Symfony\Component\Messenger\Worker;

const LIMIT_SECONDS = 60;
const RETRIES = 2;
const RETRY_DELAY_MS = 100;

final class Job
{
    /** The handler throws on the first `$failures` attempts, or its process is killed if `$isFatal`. */
    public function __construct(public string $name, public int $failures = 0, public bool $isFatal = false)
    {
    }
}

final class Services implements ContainerInterface
{
    public function __construct(private array $services)
    {
    }

    public function get(string $id): mixed
    {
        return $this->services[$id];
    }

    public function has(string $id): bool
    {
        return isset($this->services[$id]);
    }
}

/** One application process. Its handler appends the name of each finished job to the list `STREAM:done`. */
final class App
{
    public TransportInterface $transport;
    public TransportInterface $failed;
    private MessageBus $bus;

    public function __construct(private string $stream, string $consumer = 'main', array $options = [], string $group = 'symfony')
    {
        $this->transport = self::transport("$stream/$group/$consumer", $options);
        $this->failed = self::transport("$stream-failed/$group/$consumer", []);
        $this->bus = new MessageBus([
            new SendMessageMiddleware(new SendersLocator([Job::class => ['async']], new Services(['async' => $this->transport]))),
            new HandleMessageMiddleware(new HandlersLocator([Job::class => [$this->handle(...)]])),
        ]);
    }

    public function send(Job $job, array $stamps = []): void
    {
        $this->bus->dispatch($job, $stamps);
    }

    public function done(): array
    {
        return redis()->lRange("$this->stream:done", 0, -1);
    }

    public function workUntil(callable $isFinished): void
    {
        $events = new EventDispatcher();
        $strategy = new MultiplierRetryStrategy(RETRIES, RETRY_DELAY_MS, 2);
        $events->addSubscriber(new SendFailedMessageForRetryListener(new Services(['async' => $this->transport]), new Services(['async' => $strategy])));
        $events->addSubscriber(new SendFailedMessageToFailureTransportListener(new Services(['async' => $this->failed])));
        $end = time() + LIMIT_SECONDS;
        $events->addListener(WorkerRunningEvent::class, function (WorkerRunningEvent $event) use ($isFinished, $end) {
            if ($isFinished()) {
                $event->getWorker()->stop();
            } elseif (time() > $end) {
                throw new RuntimeException("The worker of $this->stream did not finish in time");
            }
        });
        (new Worker(['async' => $this->transport], $this->bus, $events))->run(['sleep' => 10_000]);
    }

    private function handle(Job $job): void
    {
        $attempt = redis()->hIncrBy("$this->stream:attempts", $job->name, 1);
        if ($attempt <= $job->failures) {
            if ($job->isFatal) {
                posix_kill(getmypid(), 9);
            }
            throw new RuntimeException("attempt $attempt failed");
        }
        redis()->rPush("$this->stream:done", $job->name);
    }

    private static function transport(string $path, array $options): TransportInterface
    {
        $dsn = getenv('REDIS_URL')."/$path";

        return (new RedisTransportFactory())->createTransport($dsn, $options + ['delete_after_ack' => true], new PhpSerializer());
    }
}

function redis(): Redis
{
    static $redis = null;
    if (null === $redis) {
        ['host' => $host, 'port' => $port] = parse_url(getenv('REDIS_URL'));
        $redis = new Redis();
        $redis->connect($host, $port);
    }

    return $redis;
}

function same(mixed $actual, mixed $expected): void
{
    if ($actual !== $expected) {
        throw new RuntimeException('Expected '.json_encode($expected).', got '.json_encode($actual));
    }
}

/** The numbers of entries, of messages that wait for a consumer, and of unacknowledged ones. */
function counts(string $stream): array
{
    [$group] = redis()->xInfo('GROUPS', $stream);

    return [redis()->xLen($stream), $group['lag'], $group['pending']];
}

function startWorker(string $stream, string $consumer)
{
    return proc_open([PHP_BINARY, __FILE__, 'work', $stream, $consumer], [], $pipes);
}

function names(int $count): array
{
    return array_map(fn (int $number) => "job $number", range(1, $count));
}

if ('work' === ($argv[1] ?? '')) {
    [, , $stream, $consumer] = $argv;
    (new App($stream, $consumer))->workUntil(fn () => 0 === redis()->xLen($stream));
    exit;
}

$uses = [
    'messages are counted, handled in order, acknowledged and deleted' => function () {
        $app = new App('plain');
        foreach (names(20) as $name) {
            $app->send(new Job($name));
        }
        same(counts('plain'), [20, 20, 0]);
        [$first] = $app->transport->get();
        same([$first->getMessage()->name, counts('plain')], ['job 1', [20, 19, 1]]);
        // A restarted consumer begins with the message that it has not acknowledged.
        (new App('plain'))->workUntil(fn () => 20 === count($app->done()));
        same([$app->done(), counts('plain')], [names(20), [0, 0, 0]]);
    },
    'a delayed message waits' => function () {
        $app = new App('delayed');
        $start = microtime(true);
        $app->send(new Job('later'), [new DelayStamp(1_000)]);
        $app->send(new Job('now'));
        $app->workUntil(fn () => 2 === count($app->done()));
        same([$app->done(), microtime(true) - $start >= 0.99], [['now', 'later'], true]);
    },
    'a message is retried, and then moves to the failure transport' => function () {
        $app = new App('retried');
        $app->send(new Job('flaky', RETRIES));
        $app->send(new Job('broken', RETRIES + 1));
        $app->workUntil(fn () => ['flaky'] === $app->done() && 1 === redis()->xLen('retried-failed'));
        same(redis()->hMGet('retried:attempts', ['flaky', 'broken']), ['flaky' => '3', 'broken' => '3']);
        [$failed] = $app->failed->get();
        same($failed->last(SentToFailureTransportStamp::class)->getOriginalReceiverName(), 'async');
        $app->transport->send(new Envelope($failed->getMessage()));
        $app->failed->ack($failed);
        $app->workUntil(fn () => 2 === count($app->done()));
        same([counts('retried'), counts('retried-failed')], [[0, 0, 0], [0, 0, 0]]);
    },
    'the message of a killed worker is claimed after the timeout' => function () {
        $app = new App('claimed', 'survivor', ['redeliver_timeout' => 1, 'claim_interval' => 50]);
        $app->send(new Job('fatal', 1, true));
        $start = microtime(true);
        proc_close(startWorker('claimed', 'victim'));
        same(redis()->xPending('claimed', 'symfony')[3], [['victim', '1']]);
        $app->workUntil(fn () => ['fatal'] === $app->done());
        same([counts('claimed'), microtime(true) - $start >= 1], [[0, 0, 0], true]);
    },
    'three workers handle each message once' => function () {
        $app = new App('shared');
        foreach (names(300) as $name) {
            $app->send(new Job($name));
        }
        $workers = array_map(fn (string $consumer) => startWorker('shared', $consumer), ['a', 'b', 'c']);
        same(array_map('proc_close', $workers), [0, 0, 0]);
        $done = $app->done();
        sort($done, SORT_NATURAL);
        same([$done, counts('shared')], [names(300), [0, 0, 0]]);
    },
    'each group gets every message, and none may delete them' => function () {
        $keep = ['delete_after_ack' => false, 'delete_after_reject' => false];
        $apps = [new App('fanned', 'main', $keep, 'first'), new App('fanned', 'main', $keep, 'second')];
        $apps[0]->send(new Job('news'));
        foreach ($apps as $at => $app) {
            $app->workUntil(fn () => count($app->done()) > $at);
        }
        same([$apps[0]->done(), counts('fanned')], [['news', 'news'], [1, 0, 0]]);
        try {
            (new App('fanned'))->transport->setup();
            throw new RuntimeException('A group that deletes messages was accepted');
        } catch (LogicException $error) {
            same(str_contains($error->getMessage(), 'More than one group'), true);
        }
    },
    'stream_max_entries caps the stream' => function () {
        $app = new App('capped', 'main', ['stream_max_entries' => 10]);
        foreach (names(250) as $name) {
            $app->send(new Job($name));
        }
        $left = redis()->xLen('capped');
        same($left >= 10 && $left <= 110, true);
        $app->workUntil(fn () => $left === count($app->done()));
        same($app->done(), array_slice(names(250), -$left));
    },
];

foreach ($uses as $what => $use) {
    $use();
    echo "ok $what\n";
}
