export default async function revalidate({ query }, response) {
  await response.revalidate(query.path);
  response.end();
}
