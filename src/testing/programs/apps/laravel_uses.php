<?php
// Laravel's schema builder, Eloquent and database queue.
require 'Illuminate/autoload.php';

use Illuminate\Database\Capsule\Manager as DB;
use Illuminate\Database\Eloquent\Model;

function check($actual, $expected) {
    if ($actual !== $expected) throw new Exception(json_encode(compact('actual', 'expected')));
}

class User extends Model {
    protected $guarded = [];
    protected $casts = ['profile' => 'array'];
    public function posts() { return $this->hasMany(Post::class); }
}

class Post extends Model {
    protected $guarded = [];
}

function migrate() {
    DB::schema()->create('users', function ($table) {
        $table->id();
        $table->string('email')->unique()->comment('For logging in');
        $table->enum('plan', ['free', 'paid'])->default('free');
        $table->jsonb('profile')->nullable();
        $table->timestampsTz();
    });
    DB::schema()->create('posts', function ($table) {
        $table->id();
        $table->foreignId('user_id')->constrained()->cascadeOnDelete();
        $table->string('title')->index();
        $table->timestamps();
    });
    DB::schema()->create('jobs', function ($table) {
        $table->id();
        $table->string('queue')->index();
        $table->longText('payload');
        foreach (['attempts', 'reserved_at', 'available_at', 'created_at'] as $name) $table->integer($name)->nullable();
    });
}

$db = new DB();
$db->addConnection(['url' => getenv('DATABASE_URL'), 'charset' => 'utf8', 'schema' => 'public']);
$db->setAsGlobal();
$db->bootEloquent();
DB::transaction(fn () => migrate());
DB::schema()->dropAllTables();
check(DB::schema()->hasTable('users'), false);
migrate();

$ann = User::create(['email' => 'ann', 'profile' => ['city' => 'Bern', 'languages' => ['de', 'en']]]);
$ann->posts()->createMany([['title' => 'p1'], ['title' => 'p2']]);
User::upsert([['email' => 'ann', 'plan' => 'paid'], ['email' => 'bob', 'plan' => 'free']], 'email');
User::whereJsonContains('profile->languages', 'de')->update(['profile->city' => 'Zürich']);
check(User::where('profile->city', 'Zürich')->whereYear('created_at', '>', 2000)->value('plan'), 'paid');
check(User::withCount('posts')->orderBy('id')->pluck('posts_count')->all(), [2, 0]);
DB::schema()->table('posts', fn ($table) => $table->boolean('draft')->default(true));
check([DB::schema()->hasColumn('posts', 'draft'), Post::first()->draft], [true, true]);
check(DB::table('posts')->where('title', 'p1')->delete(), 1);
// Laravel finds the rows of a write with a join or a limit by their ctid.
$ann->posts()->createMany([['title' => 'p3'], ['title' => 'p4']]);
$ofPlan = fn ($plan) => DB::table('posts')->join('users', 'users.id', '=', 'posts.user_id')->where('plan', $plan);
check([$ofPlan('free')->update(['draft' => false]), $ofPlan('paid')->update(['draft' => false])], [0, 3]);
check(DB::table('posts')->orderBy('title')->limit(2)->update(['draft' => true]), 2);
check(DB::table('posts')->orderBy('title')->limit(1)->delete(), 1);
check($ofPlan('paid')->where('draft', true)->delete(), 1);
check(Post::pluck('title')->all(), ['p4']);

$queue = new Illuminate\Queue\DatabaseQueue(DB::connection(), 'jobs');
$queue->setContainer($db->getContainer());
echo "ready\n";
while ($title = trim(fgets(STDIN))) {
    $queue->pushRaw($title);
    $job = $queue->pop();
    DB::transaction(function () use ($ann, $job) {
        $ann->posts()->create(['title' => $job->getRawBody()]);
        $job->delete();
    });
    echo "stored $title\n";
}
