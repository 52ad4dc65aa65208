# Active Record: reversible migrations, PostgreSQL's types, and a schema.rb that loads to the same schema.
require 'logger'
require 'stringio'
require 'active_support/all'
require 'active_record'
require 'active_record/fixtures'
require 'tmpdir'

$stdout.sync = true
ActiveRecord::Base.establish_connection(ENV['DATABASE_URL'])
ActiveRecord::Migration.verbose = false

def check(actual, expected)
  raise "expected #{expected.inspect}, got #{actual.inspect}" unless expected === actual
end

def schema
  base = ActiveRecord::Base
  source = ActiveRecord.version < Gem::Version.new('7.2') ? base.connection : base.connection_pool
  ActiveRecord::SchemaDumper.dump(source, StringIO.new).string
end

class CreateBlog < ActiveRecord::Migration::Current
  def change
    create_table :users, id: :uuid, comment: 'Authors' do |t|
      t.string :email, null: false, index: { unique: true }
      t.string :tags, array: true, default: []
      t.jsonb :profile, default: {}
      t.decimal :balance, precision: 19, scale: 2
      t.interval :trial
      t.inet :address
      t.integer :posts_count, default: 0
      t.index 'lower(email)', where: 'balance > 0', name: 'paying'
    end
    create_table :posts do |t|
      t.references :user, type: :uuid, foreign_key: { on_delete: :cascade }
      t.string :title
      t.timestamps
    end
  end
end

class ChangeBlog < ActiveRecord::Migration::Current
  def change
    add_column :posts, :views, :integer, default: 0, null: false
    add_check_constraint :posts, 'views >= 0', name: 'counted', validate: false
    up_only { validate_check_constraint :posts, name: 'counted' }
    add_index :posts, :title, order: :desc, algorithm: :concurrently
    rename_table :posts, :articles
  end
end

class User < ActiveRecord::Base
  attribute :trial, :interval
  has_many :posts
end

# Rails compares with LOWER() only if pg_proc and pg_cast say that the function takes the column's type.
class Member < User
  validates :email, uniqueness: { case_sensitive: false }
end

class Post < ActiveRecord::Base
  belongs_to :user, counter_cache: true
end

User.transaction { CreateBlog.migrate(:up) }
first = schema
check first, /lower\(\(email\)::text\).*on_delete: :cascade/m
eval(first)
check schema, first

# The posts are inserted before their users. The second load replaces the rows of the first.
Dir.mktmpdir do |directory|
  File.write("#{directory}/posts.yml", { 'hello' => { 'user' => 'eve' } }.to_yaml)
  File.write("#{directory}/users.yml", { 'eve' => { 'email' => 'eve' } }.to_yaml)
  2.times do
    ActiveRecord::FixtureSet.reset_cache
    ActiveRecord::FixtureSet.create_fixtures(directory, %w[posts users])
  end
end
check Post.joins(:user).pluck(:email), ['eve']
User.delete_all
check Post.count, 0
User.connection.reset_pk_sequence!('posts')

values = { email: 'ann', tags: ['a,b'], profile: { 'city' => 'Bern' }, balance: BigDecimal('12345678901234567.89'),
           trial: 1.month + 90.seconds, address: IPAddr.new('192.0.2.1') }
ann = User.create!(values).reload
check ann.slice(*values.keys).symbolize_keys, values
User.transaction do
  ann.posts.create!(title: 'kept')
  check User.create_or_find_by!(email: 'ann'), ann
end
User.upsert_all([{ email: 'ann', balance: 1 }, { email: 'bob', balance: 2 }], unique_by: :email)
check User.sum(:balance), 3
check Member.create(email: 'ANN').errors.full_messages, ['Email has already been taken']
check Member.new(email: 'Anna').valid?, true
check User.eager_load(:posts).order('posts.title').limit(1).map(&:posts_count), [1]

ChangeBlog.migrate(:up)
check schema, /"index_articles_on_title", order: :desc.*views >= 0/m
ChangeBlog.migrate(:down)
check schema, first

ann.posts.create!(id: 7)
User.connection.reset_pk_sequence!('posts')
check ann.posts.create!.id, 8

puts 'ready'
$stdin.each_line(chomp: true) do |title|
  ann.reload.with_lock { ann.posts.create!(title: title) }
  puts "stored #{title}"
end
